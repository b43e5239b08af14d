# Opens a pull request for each outdated chart, with its review as a comment. Copy it to .github/workflows/, and
# upgrade-charts.sh to .github/. It passes actionlint, and its script is tested, but it has not run on GitHub.
name: Upgrade charts

on:
  schedule:
    - cron: "17 5 * * 1-5"
  workflow_dispatch:

# In the repository's settings, also allow GitHub Actions to create pull requests.
permissions:
  contents: write
  pull-requests: write

concurrency: upgrade-charts

jobs:
  upgrade:
    # The runner needs keelson, Helm 4, git, gh and jq on its PATH. It should have no kubeconfig, because nobody has read the new charts.
    runs-on: self-hosted
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
      - name: Open the pull requests
        shell: bash
        env:
          # The checks of a pull request by this token wait for an approval. To avoid that, use a GitHub App's token here and in checkout.
          GH_TOKEN: ${{ github.token }}
          ADDON_PATH: addons
          # Your clusters' version, such as 1.34.
          KEELSON_KUBE_VERSION: ${{ vars.KUBE_VERSION }}
        run: |
          git config user.name "github-actions[bot]"
          git config user.email "41898282+github-actions[bot]@users.noreply.github.com"
          bash .github/upgrade-charts.sh
