// Command cmd runs Nexmark's queries for the driver of bench/versus: a request of JSON on each line of its input, an answer on each
// line of its output. It begins with a line about itself.
//
//	echo '{"query":"q5","events":1000000,"seed":1,"rate":100000,"parallelism":1}' | go run ./bench/nexmark/cmd
//	… | go run ./bench/nexmark/cmd -engine loop    the same query without an engine
//	… | go run ./bench/nexmark/cmd -engine sql     the text that Flink runs, on Weir
//	… | go run ./bench/nexmark/cmd -cpuprofile f   a profile of all runs together
//
// GOMAXPROCS, GOGC and GOMEMLIMIT are taken from the environment.
package main

import (
	"github.com/weirstream/weir/bench/nexmark"
	"github.com/weirstream/weir/bench/runner"
)

func main() { runner.Main(nexmark.Engines()...) }
