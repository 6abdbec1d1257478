package exec

import "reflect"

// These implement heapsize.Typed, so that the accumulators of groups are accounted to their job.

func (g *group) HeapType() reflect.Type { return g.aggs.memo }
func (o *panes) HeapType() reflect.Type { return o.aggs.memo }
func (o *over) HeapType() reflect.Type  { return o.aggs.memo }
