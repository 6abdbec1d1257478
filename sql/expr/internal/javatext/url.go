package javatext

import (
	"net/netip"
	"strconv"
	"strings"
)

// This file implements PARSE_URL and URL_ENCODE. It reproduces java.net.URL and its protocol handlers, including their
// quirks, because net/url accepts and splits URLs differently.

// url has the parts of a URL as java.net.URL parses them. Nothing is unescaped, and few characters are checked.
//
//	protocol://user@host:port/path?query#ref
//
// The authority is user@host:port, and the file is /path?query.
type url struct {
	protocol, host, path string
	file                 string // the path with its query
	query, ref           optionalString
	authority, user      optionalString
}

// optionalString is a string that may be null in Java.
type optionalString struct {
	text    string
	present bool
}

// URLPart returns a part of a URL by its name in PARSE_URL. ok is false if the URL is malformed or lacks that part.
func URLPart(s, name string) (part string, ok bool) {
	var u url
	if !u.parsePlain(s) && !u.parse(s) {
		return "", false
	}
	switch name {
	case "HOST":
		return u.host, true
	case "PATH":
		return u.path, true
	case "QUERY":
		return u.query.text, u.query.present
	case "REF":
		return u.ref.text, u.ref.present
	case "PROTOCOL":
		return u.protocol, true
	case "FILE":
		return u.file, true
	case "AUTHORITY":
		return u.authority.text, u.authority.present
	case "USERINFO":
		return u.user.text, u.user.present
	}
	return "", false
}

// QueryParameter returns the first value of a key in the query of a URL.
func QueryParameter(query, key string) (value string, ok bool) {
	for more := true; more; _, query, more = strings.Cut(query, "&") { // each iteration drops the first parameter
		if len(query) > len(key) && query[len(key)] == '=' && query[:len(key)] == key {
			value, _, _ = strings.Cut(query[len(key)+1:], "&")
			return value, true
		}
	}
	return "", false
}

// Trim is Java's String.trim: it removes spaces and ASCII control characters below the space from both ends.
func Trim(s string) string {
	for s != "" && s[0] <= ' ' {
		s = s[1:]
	}
	for s != "" && s[len(s)-1] <= ' ' {
		s = s[:len(s)-1]
	}
	return s
}

// parsePlain is the fast path of parse, for HTTP URLs without a user, port or fragment. For any other string it
// reports false, and leaves u unchanged.
func (u *url) parsePlain(s string) (ok bool) {
	start := len("http://") // the host is s[start:end]
	if strings.HasPrefix(s, "https://") {
		start++
	} else if !strings.HasPrefix(s, "http://") {
		return false
	}
	end := start
	for end < len(s) && unreserved[s[end]] {
		end++
	}
	file := s[end:]
	if end == start || file != "" && file[0] != '/' && file[0] != '?' { // no host, or the authority has more than a plain host
		return false
	}
	if s[len(s)-1] <= ' ' || strings.IndexByte(file, '#') >= 0 { // s needs trimming, or has a fragment
		return false
	}
	u.protocol, u.host, u.file, u.path = s[:start-len("://")], s[start:end], file, file
	u.authority = optionalString{u.host, true}
	if i := strings.IndexByte(file, '?'); i >= 0 {
		u.path, u.query = file[:i], optionalString{file[i+1:], true}
	}
	return true
}

// parse fills u from s. It reports whether s is a valid URL with a protocol that Java knows.
func (u *url) parse(s string) (ok bool) {
	protocol, rest, found := strings.Cut(Trim(s), ":")
	if len(protocol) == len("url") && Lower(protocol) == "url" { // Java ignores the prefix "url:"
		protocol, rest, found = strings.Cut(rest, ":")
	}
	if !found {
		return false
	}
	u.protocol = Lower(protocol)
	u.file, u.ref.text, u.ref.present = strings.Cut(rest, "#")
	switch u.protocol {
	case "http", "https", "ftp", "file", "jrt", "jmod":
		ok = u.parseHierarchy()
	case "mailto":
		u.ref = optionalString{} // Java drops the fragment of a mail address
		u.splitAtLastQuestionMark()
		ok = strings.TrimSpace(u.file) != ""
	case "jar":
		ok = Lower(s[:len("jar:")]) == "jar:" && u.parseJar(s) // s itself must start so, without spaces or "url:"
	}
	return ok
}

// parseJar finishes parsing s, which has the form jar:ARCHIVE!/entry. ARCHIVE must be a valid URL, and not a jar URL
// itself.
func (u *url) parseJar(s string) (ok bool) {
	_, u.ref.text, _ = strings.Cut(s, "#") // from the untrimmed s: Java keeps trailing spaces in this fragment
	u.splitAtLastQuestionMark()
	var archive url
	end := strings.LastIndex(u.file, "!/")
	if end < 0 {
		return false
	}
	nestedJar := strings.Contains(Lower(u.file[:min(end, len("url:jar:"))]), "jar:")
	return !nestedJar && archive.parse(u.file[:end])
}

// splitAtLastQuestionMark splits u.file into the path and the query, for the protocols without an authority.
func (u *url) splitAtLastQuestionMark() {
	u.path = u.file
	if i := strings.LastIndexByte(u.file, '?'); i >= 0 {
		u.path, u.query = u.file[:i], optionalString{u.file[i+1:], true}
	}
}

// parseHierarchy splits u.file, which so far is all between the protocol and the fragment, into the authority, the path
// and the query. It removes the authority from u.file.
func (u *url) parseHierarchy() (ok bool) {
	u.path, u.query.text, u.query.present = strings.Cut(u.file, "?")
	if !strings.HasPrefix(u.path, "//") || strings.HasPrefix(u.path, "////") { // no authority; Java takes four slashes for a UNC path
		return true
	}
	authority, _, _ := strings.Cut(u.path[2:], "/")
	u.authority, u.path, u.file = optionalString{authority, true}, u.path[2+len(authority):], u.file[2+len(authority):]
	if user, host, found := strings.Cut(authority, "@"); found {
		if strings.Contains(host, "@") { // Java finds neither a user nor a host
			return true
		}
		u.user, authority = optionalString{user, true}, host
	}
	return u.parseHost(authority)
}

// hostDelimiters are the characters, such as ／, that normalize to a URL delimiter. Java refuses them in a host.
const hostDelimiters = "\u2047\u2048\u2049\u2100\u2101\u2105\u2106\u2a74\ufe55\ufe56\ufe5f\ufe6b\uff03\uff0f\uff1a\uff1f\uff20"

// parseHost sets u.host, and reports whether the host and the port are valid.
func (u *url) parseHost(hostAndPort string) (ok bool) {
	var port string
	if strings.HasPrefix(hostAndPort, "[") { // an IPv6 address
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
		if n, err := strconv.ParseInt(port, 10, 32); err != nil || n < -1 { // Java accepts -1, its value for "no port"
			return false
		}
	}
	for _, c := range u.host {
		isControl := c < ' ' || c == 0x7f
		if isControl || c > 0x7f && strings.ContainsRune(hostDelimiters, c) {
			return false
		}
	}
	return true
}

// unreserved has the bytes that URLEncoder does not escape.
var unreserved = func() (set [256]bool) {
	for _, c := range "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.*" {
		set[c] = true
	}
	return set
}()

// URLEncodedLen returns the number of bytes that AppendURLEncoded appends for s.
func URLEncodedLen(s string) int64 {
	n := int64(len(s))
	for i := range len(s) {
		if !unreserved[s[i]] && s[i] != ' ' {
			n += 2 // the byte becomes %XX
		}
	}
	return n
}

// AppendURLEncoded appends s as Java's URLEncoder writes it.
func AppendURLEncoded(b []byte, s string) []byte {
	const digits = "0123456789ABCDEF"
	for i := range len(s) {
		switch c := s[i]; {
		case unreserved[c]:
			b = append(b, c)
		case c == ' ':
			b = append(b, '+')
		default:
			b = append(b, '%', digits[c>>4], digits[c&15])
		}
	}
	return b
}
