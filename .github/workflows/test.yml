name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # make compat reads the last release
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - name: Install Maven 3.10
        working-directory: ${{ runner.temp }}
        run: |
          mvn -q -B dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory="$PWD"
          echo "$PWD/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
      - name: Install the databases and Java 17
        run: mkdir bin && sudo make databases java17
      - run: .ci/run
