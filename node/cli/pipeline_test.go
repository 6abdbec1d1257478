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
