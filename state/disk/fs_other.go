//go:build !linux

package disk

func (osFile) skipAccessTimes()    {}
func (osFile) Prefetch(_, _ int64) {}
