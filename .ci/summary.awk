# Reads the output of .ci/run and prints what has failed, in at most 70 lines: CI shows only the end of the output.

# head begins a finding with this line. Of the lines behind it, those that match the pattern belong to it.
function head(pattern) {
	heads[++n] = $0
	follows = pattern
	continued = 0
}

function show(line) { print substr(line, 1, 400) }

/^ *--- FAIL/                  { head("^ +[^ ]+\\.go:[0-9]+: "); next }
/^(panic|fatal error): /       { head("^\t(running tests:|\t|.*weir/.*\\.go:)"); next }
/^WARNING: DATA RACE/          { head(""); next }
/^(Previous )?([Rr]ead|[Ww]rite) at 0x/ { head("\\.go:"); next }
/^goleak: /                    { head("."); next }
/^(FAIL\t|make.*: \*\*\*|[^ \t]+\.go:[0-9]+:[0-9]+: |WRONG: |\*\*\* Test killed)/ { head(""); next }
/^(ok |FAIL$|Goroutine [0-9]+ \(|=====)/ { follows = "" }

# A test's message keeps its first three lines: the rest is often a whole log.
heads[n] ~ /--- FAIL/ && follows != "" && $0 !~ follows && continued++ < 2 { details[n, ++count[n]] = $0; next }
follows != "" && $0 ~ follows { details[n, ++count[n]] = $0; continued = 0 }

END {
	limit = 70
	room = limit - 1 - n
	for (depth = 1; depth <= 20; depth++)
		for (i = 1; i <= n; i++)
			if (count[i] >= depth && room-- > 0) shown[i] = depth
	print "===== Summary of the failure"
	for (i = 1; i <= n; i++) {
		if (n >= limit && i == limit - 11) {
			print "... " n - 9 - i " more"
			i = n - 9
		}
		show(heads[i])
		for (j = 1; j <= shown[i]; j++) show(details[i, j])
	}
}
