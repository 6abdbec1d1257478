// Package timerwake keeps short timers punctual during garbage collection. It works only on Linux.
//
// During a collection, an idle core helps the collector. It polls the network every 100 µs, but checks Go's timers only
// every 10 ms. So each short timer also arms a kernel timer, which wakes the core like network input.
//
// A cluster process calls Start once. timeservice.Wall decides which timers this applies to.
package timerwake
