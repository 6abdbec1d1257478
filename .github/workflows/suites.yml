name: Suites

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - id: list
        run: echo "names=$(.ci/suites --list | jq -Rcn '[inputs]')" >>"$GITHUB_OUTPUT"

  # Together the suites take longer than one job may.
  suite:
    needs: list
    strategy:
      fail-fast: false
      max-parallel: 8
      matrix:
        name: ${{ fromJSON(needs.list.outputs.names) }}
    runs-on: ubuntu-24.04
    container: golang:1.27-bookworm # the suites install packages of Debian 12
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # some suites build earlier releases
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: "26"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: mamba-org/setup-micromamba@v2
      - run: |
          apt-get update -q && apt-get install -y --no-install-recommends maven
          (cd /opt && mvn -q -B dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=/opt)
          echo /opt/apache-maven-3.10.3/bin >>"$GITHUB_PATH"
          micromamba create -q -y -p /opt/python -c conda-forge "python=$(cat .python-version)" pip && echo /opt/python/bin >>"$GITHUB_PATH"
          git config --global --add safe.directory "$PWD"
      - run: .ci/suites "$SUITE"
        env:
          SUITE: ${{ matrix.name }}
      - if: failure()
        run: tail -n 300 out/suites/*/*.log
