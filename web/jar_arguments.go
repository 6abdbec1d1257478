package web

import (
	"strings"
	"unicode"
)

// JarPlatform is the platform of an Executable that is a Flink job jar.
// Its one job has the parameters JarClass and JarArguments.
const (
	JarPlatform  = "java"
	JarClass     = "class"
	JarArguments = "arguments"
)

// SplitJarArguments splits a text at the white space that is outside of single and double quotes, and removes those.
func SplitJarArguments(text string) (args []string) {
	var word strings.Builder
	quote, begun := rune(0), false
	for _, c := range text {
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote, begun = c, true
		case quote != 0 || !unicode.IsSpace(c):
			word.WriteRune(c)
			begun = true
		case begun:
			args, begun = append(args, word.String()), false
			word.Reset()
		}
	}
	if begun {
		args = append(args, word.String())
	}
	return args
}

// joinJarArguments is the inverse of SplitJarArguments.
func joinJarArguments(args []string) string {
	var text strings.Builder
	for _, arg := range args {
		text.WriteString("'" + strings.ReplaceAll(arg, "'", `'"'"'`) + "' ")
	}
	return text.String()
}
