name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  checks:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      # .ci/run installs Debian's packages. Scenarios make network namespaces, mounts and cgroups.
      image: node:26-bookworm
      options: --privileged --shm-size 4g
    steps:
      - uses: actions/checkout@v4
        with:
          # Upgrade tests build the commits of earlier releases.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run
