package report

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/metrics"
)

// lines sends a line for each sample: to Graphite and StatsD.
type lines struct {
	network, address string
	line             func(b []byte, name string, v float64, now time.Time) []byte
}

// maxPacket is how much goes into one packet of UDP: what passes any network whole.
const maxPacket = 1400

// A pause behind each burst keeps a large report from overflowing the receiver's socket, which would drop the same metrics each time.
const (
	burstPackets = 16
	burstPause   = 20 * time.Millisecond
)

func (l *lines) Report(ctx context.Context, families []*metrics.Family, now time.Time) error {
	conn, err := (&net.Dialer{}).DialContext(ctx, l.network, l.address)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	if at, ok := ctx.Deadline(); ok {
		_ = conn.SetDeadline(at) // on a closed connection Write fails too
	}
	var b []byte
	packets := 0
	for _, f := range families {
		for i := range f.Samples {
			v := f.Samples[i].Value
			if math.IsNaN(v) || math.IsInf(v, 0) {
				continue // neither format can say it
			}
			begun := len(b)
			b = l.line(b, dotted(f, &f.Samples[i]), v, now)
			if l.network == "udp" && len(b) > maxPacket && begun > 0 {
				if _, err := conn.Write(b[:begun]); err != nil {
					return err
				}
				b = append(b[:0], b[begun:]...)
				if packets++; packets%burstPackets == 0 {
					time.Sleep(burstPause)
				}
			}
		}
	}
	_, err = conn.Write(b)
	return err
}

func graphiteLine(b []byte, name string, v float64, now time.Time) []byte {
	return fmt.Appendf(b, "%s %s %d\n", name, number(v), now.Unix())
}

func statsdLine(b []byte, name string, v float64, _ time.Time) []byte {
	if v < 0 { // -5 would take away 5: StatsD wants 0 first
		b = append(append(b, name...), ":0|g\n"...)
	}
	return fmt.Appendf(b, "%s:%s|g\n", name, number(v))
}

func number(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// dotted is a sample's name as Flink's scopes make it: <host>.taskmanager.<tm_id>.<job_name>.<task_name>.<subtask_index>.name.
func dotted(f *metrics.Family, s *metrics.Sample) string {
	label := map[string]string{}
	for _, l := range s.Labels {
		label[l.Name] = l.Value
	}
	parts := []string{cmp.Or(label["host"], "weir")}
	switch scope, _, _ := strings.Cut(f.Scope, "_"); scope {
	case "taskmanager":
		parts = append(parts, scope, label["tm_id"], label["job_name"], cmp.Or(label["operator_name"], label["task_name"]), label["subtask_index"])
	case "jobmanager":
		parts = append(parts, scope, label["job_name"], label["table_name"], label["status"], label["cause"])
	}
	parts = append(parts, label["worker"], label["reporter"], label["split"], label["state_name"])
	parts = append(parts, strings.Split(f.Name, ".")...)
	if q, ok := strings.CutPrefix(label["quantile"], "0."); ok {
		parts = append(parts, "p"+(q + "0")[:max(2, len(q))]) // p50, p999
	}
	kept := parts[:0]
	for _, p := range parts {
		if p != "" {
			kept = append(kept, part(p))
		}
	}
	return strings.Join(kept, ".")
}

// part is one part of a dotted name: what parts names or lines is replaced.
func part(s string) string {
	return strings.Map(func(r rune) rune {
		if r <= ' ' || strings.ContainsRune(`.:;|@#=~/\"'()[]{}`, r) || r == 0x7f || r == 0xfffd {
			return '-'
		}
		return r
	}, s)
}

// influx writes to InfluxDB 1.x, as Flink's reporter does: a measurement for each metric, with the labels as tags.
type influx struct {
	url, user, password string
	client              *http.Client
}

func newInflux(o Options, password string) *influx {
	q := url.Values{"db": {o["db"]}, "precision": {"ms"}}
	if p := o["retentionPolicy"]; p != "" {
		q.Set("rp", p)
	}
	if c := o["consistency"]; c != "" {
		q.Set("consistency", strings.ToLower(c))
	}
	u := url.URL{Scheme: cmp.Or(o["scheme"], "http"), Host: net.JoinHostPort(o["host"], cmp.Or(o["port"], "8086")), Path: "/write", RawQuery: q.Encode()}
	return &influx{u.String(), o["username"], password, &http.Client{}}
}

func (x *influx) Report(ctx context.Context, families []*metrics.Family, now time.Time) error {
	var b bytes.Buffer
	for _, f := range families {
		name := strings.ReplaceAll(f.Name, ".", "_")
		if f.Scope != "" {
			name = f.Scope + "_" + name
		}
		for _, s := range f.Samples {
			if math.IsNaN(s.Value) || math.IsInf(s.Value, 0) {
				continue
			}
			b.WriteString(influxText(name, ", "))
			for _, l := range s.Labels {
				if l.Value != "" {
					b.WriteString("," + influxText(l.Name, ",= ") + "=" + influxText(l.Value, ",= "))
				}
			}
			fmt.Fprintf(&b, " value=%s%s %d\n", number(s.Value), flinkField(f.Name, s.Value), now.UnixMilli())
		}
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, x.url, &b)
	if err != nil {
		return err
	}
	if x.user != "" {
		req.SetBasicAuth(x.user, x.password)
	}
	return send(x.client, req)
}

// flinkField is the second field of Flink's own counters and meters, which its reporter calls count and rate.
func flinkField(name string, v float64) string {
	switch {
	case !strings.HasPrefix(name, "numRecords") && !strings.HasPrefix(name, "numBytes") && name != "numLateRecordsDropped":
		return ""
	case strings.HasSuffix(name, "PerSecond"):
		return ",rate=" + number(v)
	}
	return ",count=" + strconv.FormatInt(int64(v), 10) + "i"
}

// influxText escapes what parts a line.
func influxText(s, special string) string {
	var b strings.Builder
	for _, r := range strings.ToValidUTF8(s, "_") {
		switch {
		case r < ' ', r == '\\': // a backslash at the end would escape what follows
			r = '_'
		case strings.ContainsRune(special, r):
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}

// maxAnswer is how much of an answer is read, in bytes.
const maxAnswer = 64 << 10

// send does a request and makes an error of an answer that is none of success.
func send(c *http.Client, req *http.Request) error {
	resp, err := c.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if resp.StatusCode >= 300 {
		return fmt.Errorf("it answers %s: %.300s", resp.Status, bytes.TrimSpace(text))
	}
	return err
}
