package expr

import (
	"net/netip"
	"strconv"
	"strings"
)

// javaURL has the parts of a URL as java.net.URL finds them. Nothing is unescaped, and few characters are checked.
type javaURL struct {
	protocol, host, path string
	file                 string // the path with its query
	query, ref           optionalText
	authority, user      optionalText
}

type optionalText struct {
	text    string
	present bool
}

func parseURL(r *row) string {
	var u javaURL
	part := optionalText{present: u.parsePlain(r.text(0)) || u.parse(r.text(0))}
	switch name := r.text(1); {
	case !part.present:
	case len(r.args) == 3:
		if part.present = name == "QUERY" && u.query.present; part.present {
			part = parameter(u.query.text, r.text(2))
		}
	case name == "HOST":
		part.text = u.host
	case name == "PATH":
		part.text = u.path
	case name == "QUERY":
		part = u.query
	case name == "REF":
		part = u.ref
	case name == "PROTOCOL":
		part.text = u.protocol
	case name == "FILE":
		part.text = u.file
	case name == "AUTHORITY":
		part = u.authority
	case name == "USERINFO":
		part = u.user
	default:
		part.present = false
	}
	r.null = !part.present
	return part.text
}

// parameter returns the first value of a key in a query.
func parameter(query, key string) optionalText {
	for more := true; more; _, query, more = strings.Cut(query, "&") {
		if len(query) > len(key) && query[len(key)] == '=' && query[:len(key)] == key {
			value, _, _ := strings.Cut(query[len(key)+1:], "&")
			return optionalText{value, true}
		}
	}
	return optionalText{}
}

// trimControls is Java's String.trim.
func trimControls(s string) string {
	for s != "" && s[0] <= ' ' {
		s = s[1:]
	}
	for s != "" && s[len(s)-1] <= ' ' {
		s = s[:len(s)-1]
	}
	return s
}

// parsePlain is a short cut of parse for the usual web address, which has no user, port or reference. It leaves u as it
// is for any other text.
func (u *javaURL) parsePlain(s string) (ok bool) {
	start := len("http://")
	if strings.HasPrefix(s, "https://") {
		start++
	} else if !strings.HasPrefix(s, "http://") {
		return false
	}
	end := start
	for end < len(s) && inForms[s[end]] {
		end++
	}
	file := s[end:]
	if end == start || file != "" && file[0] != '/' && file[0] != '?' || s[len(s)-1] <= ' ' || strings.IndexByte(file, '#') >= 0 {
		return false
	}
	u.protocol, u.host, u.file, u.path = s[:start-len("://")], s[start:end], file, file
	u.authority = optionalText{u.host, true}
	if i := strings.IndexByte(file, '?'); i >= 0 {
		u.path, u.query = file[:i], optionalText{file[i+1:], true}
	}
	return true
}

// parse reports whether s is a URL with a protocol that Java knows.
func (u *javaURL) parse(s string) (ok bool) {
	protocol, rest, found := strings.Cut(trimControls(s), ":")
	if len(protocol) == len("url") && lower(protocol) == "url" {
		protocol, rest, found = strings.Cut(rest, ":")
	}
	if !found {
		return false
	}
	u.protocol = lower(protocol)
	u.file, u.ref.text, u.ref.present = strings.Cut(rest, "#")
	switch u.protocol {
	case "http", "https", "ftp", "file", "jrt", "jmod":
		ok = u.parseHierarchy()
	case "mailto":
		u.ref = optionalText{}
		u.splitAtLastQuestionMark()
		ok = strings.TrimSpace(u.file) != ""
	case "jar":
		ok = lower(s[:len("jar:")]) == "jar:" && u.parseJar(s)
	}
	return ok
}

// parseJar checks jar:URL!/entry. Java does not trim the reference of such a URL.
func (u *javaURL) parseJar(s string) (ok bool) {
	_, u.ref.text, _ = strings.Cut(s, "#")
	u.splitAtLastQuestionMark()
	var archive javaURL
	end := strings.LastIndex(u.file, "!/")
	return end >= 0 && !strings.Contains(lower(u.file[:min(end, len("url:jar:"))]), "jar:") && archive.parse(u.file[:end])
}

func (u *javaURL) splitAtLastQuestionMark() {
	u.path = u.file
	if i := strings.LastIndexByte(u.file, '?'); i >= 0 {
		u.path, u.query = u.file[:i], optionalText{u.file[i+1:], true}
	}
}

// parseHierarchy takes the authority and the query from the file.
func (u *javaURL) parseHierarchy() (ok bool) {
	u.path, u.query.text, u.query.present = strings.Cut(u.file, "?")
	if !strings.HasPrefix(u.path, "//") || strings.HasPrefix(u.path, "////") {
		return true
	}
	authority, _, _ := strings.Cut(u.path[2:], "/")
	u.authority, u.path, u.file = optionalText{authority, true}, u.path[2+len(authority):], u.file[2+len(authority):]
	if user, host, found := strings.Cut(authority, "@"); found {
		if strings.Contains(host, "@") { // Java finds neither a user nor a host
			return true
		}
		u.user, authority = optionalText{user, true}, host
	}
	return u.parseHost(authority)
}

// hostDelimiters are the characters whose compatibility forms have a delimiter of URLs, such as ／. Java refuses them in a host.
const hostDelimiters = "\u2047\u2048\u2049\u2100\u2101\u2105\u2106\u2a74\ufe55\ufe56\ufe5f\ufe6b\uff03\uff0f\uff1a\uff1f\uff20"

func (u *javaURL) parseHost(hostAndPort string) (ok bool) {
	var port string
	if strings.HasPrefix(hostAndPort, "[") {
		end := strings.IndexByte(hostAndPort, ']') + 1
		if end == 0 || end < len(hostAndPort) && hostAndPort[end] != ':' {
			return false
		}
		u.host, port = hostAndPort[:end], strings.TrimPrefix(hostAndPort[end:], ":")
		if address, err := netip.ParseAddr(u.host[1 : end-1]); err != nil || !address.Is6() {
			return false
		}
	} else {
		u.host, port, _ = strings.Cut(hostAndPort, ":")
	}
	if port != "" {
		if n, err := strconv.ParseInt(port, 10, 32); err != nil || n < -1 {
			return false
		}
	}
	for _, c := range u.host {
		if c < ' ' || c >= 0x7f && (c == 0x7f || strings.ContainsRune(hostDelimiters, c)) {
			return false
		}
	}
	return true
}

// inForms has the bytes that need no escape in a form.
var inForms = func() (set [256]bool) {
	for _, c := range "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.*" {
		set[c] = true
	}
	return set
}()

// encodeURL is Java's URLEncoder.
func encodeURL(r *row) string {
	const digits = "0123456789ABCDEF"
	b, s := r.buffer(), r.text(0)
	if len(s) > maxBuffer {
		n := int64(len(s))
		for i := range len(s) {
			n += 2 * bit(!inForms[s[i]] && s[i] != ' ')
		}
		b = r.bufferFor(n)
	}
	for i := range len(s) {
		switch c := s[i]; {
		case inForms[c]:
			b = append(b, c)
		case c == ' ':
			b = append(b, '+')
		default:
			b = append(b, '%', digits[c>>4], digits[c&15])
		}
	}
	return r.finish(b)
}
