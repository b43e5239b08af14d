name: Test

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests need root on Debian, and create mount namespaces to enter the images.
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The tests of upgrades build earlier releases from the history.
          fetch-depth: 0
      - uses: ./.github/actions/setup
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: ~/.cache/keelson
          key: test-${{ hashFiles('tools/**/go.sum', 'tools/programs', 'image/architectures', 'image/program-versions') }}
      - run: make --keep-going test check-workflows test-all
