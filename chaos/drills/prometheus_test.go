//go:build linux

package drills

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/portblock"
)

const (
	rulesFile = "../../docs/alerts.yml"
	// tableJob precedes the name of a table in the label of its job.
	tableJob = "materialized_table_default_catalog_default_database_"
	// repository precedes the path of a file in a link.
	repository = "https://github.com/weirstream/weir/blob/main/"
)

var ruleDuration = regexp.MustCompile(`(for: |\[)(\d+[smh])\b`)

// scaled divides all durations in the rules by speedup, and the size of a slot by 500.
func scaled(rules string, speedup int) string {
	if speedup == 1 {
		return rules
	}
	rules = ruleDuration.ReplaceAllStringFunc(rules, func(match string) string {
		parts := ruleDuration.FindStringSubmatch(match)
		d, _ := time.ParseDuration(parts[2]) // the pattern matches only valid ones
		return fmt.Sprint(parts[1], d.Milliseconds()/int64(speedup), "ms")
	})
	return strings.NewReplacer(" * 60", fmt.Sprint(" * 60 / ", speedup), "> 10e9", "> 10e9 / 500").Replace(rules)
}

func (c *cluster) startPrometheus(speedup int) {
	t, address := c.owner, portblock.Address(portblock.For(c.owner))
	write(t, c.dir+"/alerts.yml", scaled(read(t, rulesFile), speedup))
	write(t, c.dir+"/prometheus.yml", fmt.Sprintf(`
global: {scrape_interval: %[1]dms, evaluation_interval: %[1]dms}
rule_files: [alerts.yml]
scrape_configs: [{job_name: weir, static_configs: [{targets: ['%s']}]}]
`, max(2000, 15_000/speedup), strings.Join(c.addresses(), "', '")))
	c.spawn(t, "prometheus", launch.Command{Args: []string{
		"prometheus", "--web.listen-address", address, "--storage.tsdb.path", c.dir + "/tsdb", "--config.file", c.dir + "/prometheus.yml",
	}})
	c.prometheus = "http://" + address
	c.awaitSeries(t, `weir_leading == 1 unless on () ALERTS{alertname="WeirHasNoLeader"}`)
}

// ask decodes the data of a response of Prometheus.
func (c *cluster) ask(path string, data any) error {
	response, err := (&http.Client{Timeout: *patience}).Get(c.prometheus + "/api/v1/" + path)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", path, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(&struct{ Data any }{data})
}

type series struct{ Metric map[string]string }

func (c *cluster) query(expr string) ([]series, error) {
	var data struct{ Result []series }
	err := c.ask("query?query="+url.QueryEscape(expr), &data)
	return data.Result, err
}

// awaitSeries returns the labels of the first result of a query, once it has one.
func (c *cluster) awaitSeries(t *testing.T, expr string) (labels map[string]string) {
	t.Helper()
	eventually(t, "Prometheus has "+expr, func() error {
		all, err := c.query(expr)
		if err != nil {
			return err
		} else if len(all) == 0 {
			return errors.New("it has no result")
		}
		labels = all[0].Metric
		return nil
	})
	return labels
}

type alert struct {
	Labels, Annotations map[string]string
	State               string
}

// alertsOf returns the pending and firing alerts of a job or table and of the cluster itself, by name.
func (c *cluster) alertsOf(subject string) (map[string]alert, error) {
	var data struct{ Alerts []alert }
	err := c.ask("alerts", &data)
	all := map[string]alert{}
	for _, a := range data.Alerts {
		name, about := a.Labels["alertname"], a.Labels["job_name"]+a.Labels["table_name"]
		if all[name].State != "firing" && (about == "" || strings.TrimPrefix(about, tableJob) == subject) {
			all[name] = a
		}
	}
	return all, err
}

// sectionAt returns the section of the manual that a link leads to.
func sectionAt(t *testing.T, link string) string {
	t.Helper()
	path, anchor, _ := strings.Cut(strings.TrimPrefix(link, repository), "#")
	for section := range strings.SplitSeq(read(t, "../../"+path), "\n## ") {
		if strings.ToLower(strings.ReplaceAll(firstLine(section), " ", "-")) == anchor {
			return section
		}
	}
	t.Fatalf("%s leads to no section", link)
	return ""
}

func TestRulesLinkToTheirSteps(t *testing.T) {
	for _, rule := range strings.Split(read(t, rulesFile), "- alert: ")[1:] {
		name := strings.Fields(rule)[0]
		_, link, _ := strings.Cut(rule, "runbook_url: ")
		section := sectionAt(t, firstLine(link))
		if !strings.Contains(section, "`"+name+"`") || !strings.Contains(section, "\n1. ") {
			t.Errorf("the section of %s does not name it, or has no steps", name)
		}
		for _, d := range allDrills() {
			if d.alert == name && !strings.Contains(section, d.remedy) {
				t.Errorf("the section of %s lacks %q, which cures %s", name, d.remedy, d.name)
			}
		}
	}
}

func TestRulesFireInTheirOwnTime(t *testing.T) {
	needsDrills(t)
	_, err := run(launch.Command{Args: []string{"promtool", "test", "rules", "../../web/e2e/alerts.test.yml"}}, "")
	must(t, err)
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

func write(t *testing.T, path, text string) {
	t.Helper()
	must(t, os.WriteFile(path, []byte(text), 0o644))
}
