package javaregexp

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/weirstream/weir/internal/testing/jdk"
)

// reclassified are the characters of Unicode 13 whose properties a later version has changed.
var reclassified = union(set{{0x363, 0x36f}, {0x1dd3, 0x1de6}},
	setOf(0x295, 0xc04, 0xf82, 0xf83, 0x10fc, 0x1734, 0x30fb, 0xab69, 0xff65, 0x11080, 0x11081, 0x1171e, 0x16fe2, 0x16fe3))

// TestPropertiesEqualJava compares each named class on all characters that Java 17 has.
func TestPropertiesEqualJava(t *testing.T) {
	const source = "testdata/Members.java"
	names := strings.Fields(jdk.Ask(t, source, [][]string{{"names"}})[0].Answer + ` LD L1 ASCII all IsL IsLu gc=Nd
		IsASCII sc=Latn IsHani Iszyyy
		blk=BasicLatin InLatin-1Supplement InLatin_1_Supplement InGreekandCoptic InGreek_and_Coptic InCyrillicSupplement InSurrogates_Area
		Latin Is In IsEmoji alpha javaNothing Letter x=y IsLowercase_Letter`)
	names = slices.AppendSeq(names, maps.Keys(unicode.Categories))
	for name := range strings.FieldsSeq(`Alphabetic Assigned Control Hex_Digit Ideographic JoinControl Letter Lowercase Uppercase Titlecase
		Noncharacter_Code_Point Punctuation White_Space Word`) {
		names = append(names, "Is"+name)
	}
	for name := range strings.FieldsSeq(`LowerCase UpperCase TitleCase Alphabetic Ideographic Digit Defined Letter LetterOrDigit SpaceChar
		JavaIdentifierStart JavaIdentifierPart UnicodeIdentifierStart UnicodeIdentifierPart IdentifierIgnorable Whitespace ISOControl`) {
		names = append(names, "java"+name)
	}
	patterns := strings.Fields(`\p{IsAssigned} . \h \v \s \w (?U)\s (?U)\w (?U)\d (?U)\p{alpha} (?i)\p{Lu} (?i)\p{Lower} (?i)\p{IsLowercase}
		(?i)\p{javaUpperCase} (?iU)\p{Upper} (?iu)[a-z] (?iu)[A-Z] (?i)[Z-a] (?iu)[\x{80}-\x{24f}] (?iu)[\x{370}-\x{1fff}] (?iu)[µÿåǅθ]`)
	for name := range posixClasses {
		names, patterns = append(names, name, "Is"+name), append(patterns, `(?U)\p{`+name+"}")
	}
	for _, name := range names {
		patterns = append(patterns, `\p{`+name+"}")
	}
	var known set
	for _, c := range jdk.Ask(t, source, slices.Collect(slices.Chunk(patterns, 1))) {
		parsed, _, err := parse(c.Question[0])
		if err != nil || c.Answer == "invalid" {
			if err == nil || c.Answer != "invalid" {
				t.Errorf("%s: error %v, but Java answers %.20s", c.Question[0], err, c.Answer)
			}
			continue
		}
		var want set
		for pair := range slices.Chunk(strings.Fields(c.Answer), 2) {
			want = append(want, span{codePoint(pair[0]), codePoint(pair[1])})
		}
		if known == nil {
			known = want.without(union(reclassified, tables(unicode.Cs)))
		}
		if wrong := union(parsed.set.without(want), want.without(parsed.set)).intersect(known); len(wrong) > 0 {
			t.Errorf("%s differs at %x", c.Question[0], wrong[:min(len(wrong), 20)])
		}
	}
}
