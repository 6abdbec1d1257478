package main

import (
	"debug/buildinfo"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

// TestPlatforms unpacks the archive of each platform, and runs that of linux/arm64 under emulation. Nothing here can start those of macOS.
func TestPlatforms(t *testing.T) {
	files := os.Getenv("WEIR_TEST_PLATFORMS")
	if files == "" {
		t.Skip("needs the release files of all platforms, and QEMU: run make test-platforms")
	}
	u := newUser(t, "/nonexistent", "DIST="+files)
	u.shell(`cd "$DIST" && sha256sum --check --strict SHA256SUMS`)
	for _, platform := range []string{"linux_amd64", "linux_arm64", "darwin_amd64", "darwin_arm64"} {
		u.shell(`mkdir ` + platform + ` && tar xzf "$DIST"/weir_*_` + platform + `.tar.gz --strip-components 1 -C ` + platform)
		info, err := buildinfo.ReadFile(filepath.Join(u.dir, platform, "bin", "weir"))
		if err != nil {
			t.Fatal(err)
		}
		system, arch, _ := strings.Cut(platform, "_")
		for key, value := range map[string]string{"GOOS": system, "GOARCH": arch, "CGO_ENABLED": "0"} {
			if !slices.Contains(info.Settings, debug.BuildSetting{Key: key, Value: value}) {
				t.Errorf("%s was not built with %s=%s: %v", platform, key, value, info.Settings)
			}
		}
	}

	// The packages and the image hold the same program as the archive.
	u.shell(`dpkg-deb --extract "$DIST"/weir_*_linux_arm64.deb deb
		rpm --root "$PWD"/rpm --install --noscripts --nodeps --ignorearch "$DIST"/weir_*_linux_arm64.rpm
		skopeo --insecure-policy --override-arch arm64 copy -q oci-archive:$(ls "$DIST"/weir_*_image.tar) oci:image:weir
		umoci unpack --image image:weir bundle
		for tree in deb rpm bundle/rootfs; do cmp $tree/usr/bin/weir linux_arm64/bin/weir; done`)

	u.shell(`mkdir emulated
		printf '#!/bin/sh\nexec qemu-aarch64 "%s" "$@"\n' "$PWD"/linux_arm64/bin/weir >emulated/weir
		chmod +x emulated/weir`)
	emulated := newUser(t, filepath.Join(u.dir, "emulated"))
	emulated.follow("README.md", false)
	expect(t, emulated.shell(`weir start --data-dir data &
		until weir list; do kill -0 $!; sleep 1; done
		weir run auction --parallelism 2 --param events=20000 --param rate=0 --param output="$PWD"/auction --verify`), "equal")
}
