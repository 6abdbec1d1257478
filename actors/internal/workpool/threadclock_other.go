//go:build !linux

package workpool

func systemThreads() threadClock { return nil }
