package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/web"
)

func TestWhyFitsTheTerminal(t *testing.T) {
	prose, link, code := strings.Repeat("many words ", 20), "https://"+strings.Repeat("x", 90), strings.Repeat("SET x;", 20)
	text := whyText(&web.Diagnosis{
		Answer: web.Finding{Text: prose, More: prose, Help: link},
		Waits:  []web.Wait{{Holder: &web.Holder{Why: prose, Release: []string{prose + "\n" + prose + "\n\t" + code}}}},
	})
	wrapped := wrapWhy(text, 80)
	long := slices.DeleteFunc(strings.Split(wrapped, "\n"), func(line string) bool { return len(line) <= 80 })
	if !slices.Equal(long, []string{linkPrefix + link, codePrefix + code}) || !slices.Equal(strings.Fields(wrapped), strings.Fields(text)) {
		t.Error(wrapped)
	}
	if wrapWhy(text, 0) != text {
		t.Error("the output to a pipe is wrapped")
	}
}

func TestWhyFindsATableOfAnotherDatabase(t *testing.T) {
	all := web.ClusterHealth{Tables: []web.TableHealth{{Name: "default_catalog.marts.spend", ShortName: "marts.spend"}}}
	if table, job := whySubject(&all, "spend"); table == nil {
		t.Errorf("the name stands for the job %q, whose health is not that of the table", job)
	}
	all.Tables = append(all.Tables, web.TableHealth{Name: "default_catalog.other.spend", ShortName: "other.spend"})
	if table, _ := whySubject(&all, "spend"); table != nil {
		t.Errorf("an ambiguous name stands for %s", table.Name)
	}
}
