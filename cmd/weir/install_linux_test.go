package main

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// These tests install Weir outside the checkout, in each way that docs/start/install.md describes. make test-install runs them.

// dist is the directory with the results of make dist.
func dist(t *testing.T) string {
	dir := os.Getenv("WEIR_TEST_DIST")
	if dir == "" {
		t.Skip("compiles and installs Weir several times: run make test-install")
	}
	return dir
}

func expect(t *testing.T, output string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(output, part) {
			t.Errorf("no %q in\n%s", part, output)
		}
	}
}

// withLocalRepository is an environment in which Weir's public URL leads to a copy of the last commit of this checkout. It has a module
// cache of its own, which is filled from the usual one, and go install writes to bin.
func withLocalRepository(t *testing.T, bin string) []string {
	checkout, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	u := newUser(t, bin, "CHECKOUT="+checkout)
	proxy := u.shell(`git init -q --bare -b main weir.git && git -C weir.git fetch -q "$CHECKOUT" HEAD:main
		echo "file://$(go env GOMODCACHE)/cache/download,$(go env GOPROXY)"`)
	return []string{
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://" + u.dir + "/weir.git.insteadOf", "GIT_CONFIG_VALUE_0=https://github.com/weirstream/weir",
		"GOPRIVATE=github.com/weirstream", "GOPROXY=" + strings.TrimSpace(proxy), "GOMODCACHE=" + t.TempDir(), "GOBIN=" + bin,
		"CGO_ENABLED=0", "GOFLAGS=-trimpath -modcacherw",
	}
}

// The README installs from a clone, and docs/start/install.md from the URL.
func TestInstallFromGit(t *testing.T) {
	dist(t)
	bin := t.TempDir()
	env := withLocalRepository(t, bin)
	for _, page := range []string{"README.md", "docs/start/install.md"} {
		t.Run(filepath.Base(page), func(t *testing.T) {
			_ = os.Remove(filepath.Join(bin, "weir")) // each page installs its own
			newUser(t, bin, env...).follow(page, true)
		})
	}
}

func TestInstallFromDeb(t *testing.T) {
	system := t.TempDir()
	env := []string{"DIST=" + dist(t), "ARCH=" + runtime.GOARCH, "ROOT=" + system, "CGO_ENABLED=0", "GOFLAGS=-trimpath"}
	admin := newUser(t, system+"/usr/bin", env...)
	const dpkg = `dpkg --root="$ROOT" --log=/dev/null --force-not-root --force-script-chrootless `
	out := admin.shell(`mkdir -p "$ROOT"/var/lib/dpkg "$ROOT"/etc
		` + dpkg + `--install "$DIST"/weir_*_linux_$ARCH.deb
		cat "$ROOT"/etc/passwd "$ROOT"/usr/lib/systemd/system/weir.service
		weir list --help`)
	expect(t, out, "weir:x:", "ExecStart=/usr/bin/weir start --config /etc/weir/weir.yaml", "  weir list")

	t.Run("guide", func(t *testing.T) {
		newUser(t, system+"/usr/bin", env...).follow("docs/start/getting-started.md", true)
	})

	// The node starts with the settings and the secret that the unit names.
	expect(t, admin.shell(`export WEIR_SECRET_FILE="$ROOT"/etc/weir/secret
		stat -c 'secret %a' "$WEIR_SECRET_FILE"
		weir start --config "$ROOT"/etc/weir/weir.yaml --data-dir "$ROOT"/var/lib/weir/data &
		until weir list; do kill -0 $!; sleep 1; done
		weir run auction --param events=20000 --param rate=0 --param output="$PWD"/out --verify`), "secret 600", "equal")

	// An upgrade keeps the settings and the secret, and a removal keeps the data.
	admin.shell(`echo 'taskmanager.numberOfTaskSlots: 3' >>"$ROOT"/etc/weir/weir.yaml
		cp -a "$ROOT"/etc/weir before
		` + dpkg + `--install "$DIST"/weir_*_linux_$ARCH.deb
		diff -r before "$ROOT"/etc/weir
		` + dpkg + `--purge weir
		test ! -e "$ROOT"/usr/bin/weir
		test -s "$ROOT"/var/lib/weir/data/VERSION`)
}

// The other files of a release are read by the tools that users have.
func TestInstallOtherFormats(t *testing.T) {
	u := newUser(t, "/nonexistent", "DIST="+dist(t), "ARCH="+runtime.GOARCH)
	u.shell(`cd "$DIST" && sha256sum --check --strict SHA256SUMS`)
	expect(t, u.shell(`tar xzf "$DIST"/weir_*_linux_$ARCH.tar.gz
		ln -s weir_*/bin/weir weir
		./weir sql --local --output json -e 'SELECT 6 * 7 AS answer'
		./weir new orders`), `{"answer":42}`, "/share/weir/src")
	expect(t, u.shell(`rpm --root "$PWD"/rpm --install --noscripts --nodeps "$DIST"/weir_*_linux_$ARCH.rpm
		rpm --root "$PWD"/rpm --verify --nodeps weir
		rpm --root "$PWD"/rpm --query --configfiles weir
		rpm/usr/bin/weir sql --local --output json -e 'SELECT 6 * 7 AS answer'`), `{"answer":42}`, "/etc/weir/weir.yaml")
	u.shell(`grep -q 'github.com/spf13/cobra@.*Apache-2.0' weir_*/share/doc/weir/THIRD_PARTY_NOTICES.txt
		cmp weir_*/share/doc/weir/THIRD_PARTY_NOTICES.txt rpm/usr/share/doc/weir/THIRD_PARTY_NOTICES.txt`)
}

// A node starts from nothing but the files of the image, with the command, environment and user of its configuration. Only its volume
// and /tmp are writable.
func TestInstallImage(t *testing.T) {
	shared, err := os.MkdirTemp("", "weir-image-") // the image's user cannot enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(shared) })
	u := newUser(t, "/nonexistent", "DIST="+dist(t), "BUNDLE="+shared+"/bundle")
	out := u.shell(`skopeo --insecure-policy copy -q oci-archive:$(ls "$DIST"/weir_*_image.tar) oci:image:weir
		skopeo inspect --config docker-archive:$(ls "$DIST"/weir_*_image.tar)
		umoci unpack --image image:weir "$BUNDLE"
		grep -c 'BEGIN CERTIFICATE' "$BUNDLE"/rootfs/etc/ssl/certs/ca-certificates.crt
		mkdir "$BUNDLE"/rootfs/{proc,dev}
		chmod 755 "$BUNDLE"/.. "$BUNDLE" "$BUNDLE"/rootfs

		process() { jq -r ".process.$1" "$BUNDLE"/config.json; }
		container="setpriv --reuid=$(process user.uid) --regid=$(process user.gid) --clear-groups env -i $(process 'env[]')
			bwrap --die-with-parent --ro-bind $BUNDLE/rootfs / --bind $BUNDLE/rootfs/data /data --tmpfs /tmp --proc /proc --dev /dev
			--chdir $(process cwd)"
		$container $(process 'args[]') &
		until $container weir list; do kill -0 $!; sleep 1; done
		$container weir run auction --param events=20000 --param rate=0 --param output=/data/out --verify
		$container weir sql --output json -e "SELECT CONVERT_TZ('2026-01-01 12:00:00', 'UTC', 'Asia/Tokyo') AS tokyo"
		stat -c 'data of %u' "$BUNDLE"/rootfs/data/VERSION`)
	expect(t, out, `"User": "65532:65532"`, "equal", `{"tokyo":"2026-01-01 21:00:00"}`, "data of 65532")
}
