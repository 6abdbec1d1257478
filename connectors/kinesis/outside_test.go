package kinesis_test

import (
	"crypto/md5"
	"fmt"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	neturl "net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/kinesis"
	_ "github.com/weirstream/weir/connectors/kinesis/table"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
)

func testOutsideChanges(t *testing.T, url string) {
	on := func(test func(*testing.T, string)) connectortest.Answer {
		return connectortest.Tested(func(t *testing.T) { test(t, url) })
	}
	connectortest.VerifyOutsideChanges(t, connectortest.OutsideChanges{
		Silence:        on(testSilence),
		EmptyListing:   on(testEmptyListing),
		SchemaChange:   connectortest.Untested("records have no schema; one that the format cannot read is a bad record"),
		Recreation:     on(testRecreation),
		Reorganization: on(testResharding),
		LongOutage:     on(testSinkOutages),
		Limit:          connectortest.Untested("reading consumes nothing"),
		BatchMode:      on(testBatchMode),
	})
}

func testSilence(t *testing.T, url string) {
	s, link := newTopic(t, url, 1), connectortest.NewLink(t, strings.TrimPrefix(url, "http://"))
	s.put(numbered(0, 12, 3)...)
	c := s.bounded()
	c.Stream.Endpoint, c.MaxRecords = "http://"+link.Addr().String(), 2
	connectortest.VerifySourceSilence(t, link, kinesis.Source(c), s.all(1))
}

func testEmptyListing(t *testing.T, url string) {
	s, listings := newTopic(t, url, 1), 0
	s.put("a")
	got, err := connectortest.ReadAll(kinesis.Source(s.faulty(func(action string, _ object) object {
		if listings++; action == "ListShards" && listings < 3 {
			return object{"Shards": []any{}}
		}
		return nil
	}).bounded()))
	st.Must(t, err)
	st.Equal(t, got.Values(), "a")
}

// The sequence numbers of a deleted stream are not valid in its successor.
func testRecreation(t *testing.T, url string) {
	s := newTopic(t, url, 1)
	s.put("a")
	c := s.bounded()
	c.To = kinesis.Position{}
	r := st.Open(t, kinesis.Source(c), nil)
	r.Read(1)
	position := r.Position()
	r.Stop()
	s.call("DeleteStream", object{}, nil)
	deleted := time.Now() // a sequence number has the second in which its shard was created
	wait.Until(t, "the deletion", func() bool {
		status, _ := post(url, "ListShards", object{"StreamName": s.name})
		return status != http.StatusOK && time.Since(deleted) > time.Second
	})
	s.change("CreateStream", object{"ShardCount": 1})
	s.put("b")
	st.FailsPermanently(t, st.Open(t, kinesis.Source(c), position).Failure(), "did not come from this stream")
}

// resharded returns a stream whose first shard, with the given values, was split in the middle.
func resharded(t *testing.T, url string, values ...string) topic {
	s := newTopic(t, url, 1)
	s.put(values...)
	s.split(0, 2)
	split := time.Now() // kinesalite dates a new shard, and its first records, one second ahead
	wait.Until(t, "the new shards", func() bool { return time.Since(split) > time.Second })
	return s
}

// A batch job takes no checkpoint for which the children of a shard could wait.
func testBatchMode(t *testing.T, url string) {
	s := resharded(t, url, numbered(0, 40, 4)...)
	s.put(numbered(40, 50, 4)...)
	past(t)
	table := fmt.Sprintf(`SET 'execution.runtime-mode' = 'batch'; CREATE TABLE t (v STRING) WITH ('connector' = 'kinesis', 'stream' = '%s',
		'aws.region' = 'us-east-1', 'aws.endpoint' = '%s', 'aws.credentials.basic.accesskeyid' = 'a', 'aws.credentials.basic.secretkey' = 'b',
		'format' = 'raw', 'source.init.position' = 'TRIM_HORIZON', 'source.bounded' = 'true');`, s.name, url)
	st.Equal(t, st.Select(t, table, "COUNT(*);COUNT(DISTINCT v)", "t"), "50|50")
}

// putAggregate writes one record in the format of the Kinesis Producer Library, to the shard of its first value. Each
// value is its own partition key, and may have an explicit hash key after a '='.
func (s topic) putAggregate(outerKey string, values ...string) {
	field := func(b []byte, n protowire.Number, data []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(b, n, protowire.BytesType), data)
	}
	var body []byte
	explicit := 0
	for i, v := range values {
		record := []byte{1 << 3, byte(i)}
		key, hash, has := strings.Cut(v, "=")
		if body = field(body, 1, []byte(key)); has {
			body, record = field(body, 2, []byte(hash)), append(record, 2<<3, byte(explicit))
			explicit++
		}
		body = field(body, 3, field(record, 3, []byte(key)))
	}
	sum, first := md5.Sum(body), md5.Sum([]byte(values[0]))
	s.call("PutRecord", object{"PartitionKey": outerKey, "ExplicitHashKey": new(big.Int).SetBytes(first[:]).String(),
		"Data": slices.Concat([]byte{0xf3, 0x89, 0x9a, 0xc2}, body, sum[:])}, nil)
}

// The hashes of a and c are in the lower half of the key space, and those of b, d, e and f in the upper half.
func testMisplacedAggregates(t *testing.T, url string) {
	s := resharded(t, url, "0")
	s.putAggregate("a", "a", "b", "c", "d", "e=1", "f")
	s.putAggregate("a", "b", "d", "f") // the Producer Library sends these again
	s.putAggregate("c", "c", "d")      // other producers do not
	connectortest.VerifySource(t, kinesis.Source(s.bounded()), []string{"0", "a", "c", "e", "c", "d", "b", "d", "f"})
}

// The proxy moves the server's clock by changing the Date of its responses.
func testLatestByServerClock(t *testing.T, url string) {
	target, err := neturl.Parse(url)
	st.Must(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ModifyResponse = func(r *http.Response) error {
		r.Header.Set("Date", time.Now().Add(-4*time.Minute).UTC().Format(http.TimeFormat))
		return nil
	}
	behind := httptest.NewServer(proxy)
	t.Cleanup(behind.Close)
	s := newTopic(t, url, 1)
	s.put("after the start, by the server's clock")
	past(t)
	c := s.bounded()
	c.Stream.Endpoint, c.From, c.To = behind.URL, kinesis.Latest(), kinesis.Position{}
	st.Equal(t, st.Open(t, kinesis.Source(c), nil).Read(1), "after the start, by the server's clock")
}
