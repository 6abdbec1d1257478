// Command floor does the work of filter.sql with one Kafka client and no engine. It shows how little CPU that client, the rate and the
// latency allow. It takes no checkpoints, and understands only the JSON that feed.py writes.
//
//	floor BROKER INPUT OUTPUT [PARTITION...]
//
// Several processes can divide the partitions. They exchange no rows, so they show only a part of what further nodes must cost.
//
// Read main.go.
//
//	I1  Its output passes the same check as that of the engines.
package main
