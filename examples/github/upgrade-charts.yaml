# Opens a pull request for each outdated chart, with each cluster's plan as a comment. Copy it to .github/workflows/, and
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
    # The runner needs keelson, Helm 4, git, gh and jq on its PATH, and a route to each API server.
    runs-on: self-hosted
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
      - name: Open the pull requests
        shell: bash
        env:
          # GitHub starts no checks for a pull request of this token. To get them, use a GitHub App's token here and in checkout.
          GH_TOKEN: ${{ github.token }}
          ADDON_PATH: addons
          # Optional, such as 1.34: `keelson add` tries each new chart without a cluster. The plans use each cluster's version.
          KEELSON_KUBE_VERSION: ${{ vars.KUBE_VERSION }}
          STAGING: ${{ secrets.STAGING_KUBECONFIG }}
          PRODUCTION: ${{ secrets.PRODUCTION_KUBECONFIG }}
        run: |
          git config user.name "github-actions[bot]"
          git config user.email "41898282+github-actions[bot]@users.noreply.github.com"
          clusters=$(mktemp -d)
          trap 'rm -r "$clusters"' EXIT
          printenv STAGING >"$clusters/staging"
          printenv PRODUCTION >"$clusters/production"
          unset STAGING PRODUCTION
          bash .github/upgrade-charts.sh "$clusters/staging" "$clusters/production"
