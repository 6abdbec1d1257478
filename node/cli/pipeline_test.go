package cli

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/web"
)

func TestOnlyWholeComparisonsAreEqual(t *testing.T) {
	for i, c := range []web.TableComparison{{}, {Changing: 1}, {Uncompared: []string{"seen"}}, {Problem: "stopped"}, {Differing: 1}} {
		all := []web.TableComparison{c}
		if text, err := comparisonText(all), verdict("j", all); strings.Contains(text, "equal") != (i == 0) || (err == nil) != (i < 3) {
			t.Errorf("%+v gives %q and %v", c, text, err)
		}
	}
}

func TestVerifyWarnsThatAReloadRemovesRows(t *testing.T) {
	for d, warns := range map[web.RowDifference]bool{{TargetRows: 1}: true, {SourceRows: 1}: false, {SourceRows: 1, TargetRows: 1}: false} {
		err := verdict("j", []web.TableComparison{{Differing: 1, Differences: []web.RowDifference{d}}})
		if err == nil || strings.Contains(err.Error(), "archive") != warns {
			t.Errorf("%+v gives %v", d, err)
		}
	}
}
