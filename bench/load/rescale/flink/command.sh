#!/bin/sh
# Builds the job and prints the command that runs it in a Flink cluster of one process, an argument a line.
set -eu
cd "$(dirname "$0")"
. ../../../flink/flink.sh
build target/rescale-flink.jar
# shellcheck disable=SC2086 # options are words
printf '%s\n' "$(command -v "$java")" $opens -cp "$PWD/target/rescale-flink.jar:$PWD/target/lib/*" io.weirstream.bench.rescale.GroupsJob
