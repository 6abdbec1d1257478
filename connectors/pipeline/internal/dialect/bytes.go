package dialect

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

var binary = types.Type{Kind: types.Varbinary, Length: types.MaxLength}

func fromBase64(args []expr.Expr) (expr.Expr, error) {
	if len(args) != 1 || !areText(args...) {
		return nil, nil
	}
	return function("from_base64_binary", binary, stateless(func(v []types.Value) (types.Value, error) {
		decoded, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(v[0].(string), "="))
		if err != nil {
			return nil, fmt.Errorf("%.60q is not base64", v[0])
		}
		return string(decoded), nil
	}), args...), nil
}

// areBytesAndIntegers reports whether args are two binary strings, and then from least to most integers.
func areBytesAndIntegers(args []expr.Expr, least, most int) bool {
	return len(args) >= 2+least && len(args) <= 2+most && args[0].Type().IsBytes() && args[1].Type().IsBytes() &&
		!slices.ContainsFunc(args[2:], func(a expr.Expr) bool { return !a.Type().IsWhole() })
}

// overlayBytes is OVERLAY for binary strings. As for strings, a length below 1 replaces the rest.
func overlayBytes(args []expr.Expr) (expr.Expr, error) {
	if !areBytesAndIntegers(args, 1, 2) {
		return nil, nil
	}
	return function("overlay", binary, stateless(func(v []types.Value) (types.Value, error) {
		whole, part, start := v[0].(string), v[1].(string), v[2].(int64)
		if start < 1 || start > int64(len(whole)) {
			return whole, nil
		}
		length, rest := int64(len(part)), whole[start-1:]
		if len(v) == 4 {
			length = v[3].(int64)
		}
		if length < 1 || length > int64(len(rest)) {
			length = int64(len(rest))
		}
		return whole[:start-1] + part + rest[length:], nil
	}), args...), nil
}

// positionInBytes is POSITION for binary strings.
func positionInBytes(args []expr.Expr) (expr.Expr, error) {
	if !areBytesAndIntegers(args, 0, 1) {
		return nil, nil
	}
	return function("position", types.Of(types.Int), stateless(func(v []types.Value) (types.Value, error) {
		part, whole, skipped := v[0].(string), v[1].(string), int64(0)
		if len(v) == 3 && part != "" {
			skipped = min(max(v[2].(int64), 1)-1, int64(len(whole)))
		}
		at := strings.Index(whole[skipped:], part)
		if at < 0 {
			return int64(0), nil
		}
		return skipped + int64(at) + 1, nil
	}), args...), nil
}
