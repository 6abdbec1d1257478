package jars

import (
	"cmp"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
)

// releases has the release of the SDK for each major version of Flink.
var releases = map[string]string{"1": "1.20", "2": "2.3"}

// bundle has two files for each SDK. runner.jar is built from the folder java by "make jars-runner", and is committed
// so that building Weir needs only Go. sdk.sha256 has a line for each of Flink's jars: its SHA-256, and its path in a
// Maven repository.
//
//go:embed java/flink?/runner.jar java/flink?/sdk.sha256
var bundle embed.FS

func bundled(release, name string) []byte {
	content, _ := bundle.ReadFile("java/flink" + major(release) + "/" + name) // every release has both
	return content
}

func major(version string) string {
	first, _, _ := strings.Cut(version, ".")
	return first
}

// chooseRelease returns the SDK for a jar: as the user says, or the jar, or an installation of Flink.
func chooseRelease(given string, jar Archive) (string, error) {
	if given != "" && releases[major(given)] == "" {
		return "", fmt.Errorf("%s is %q: name the release of Flink that the jar was built for, such as 1.20 or 2.3", releaseKey, given)
	}
	fallback := releases["1"]
	if dir, variable := installation(); dir != "" {
		if _, err := sdkIn(dir, variable, releases["2"]); err == nil { // it only tests which release is installed
			fallback = releases["2"]
		}
	}
	return cmp.Or(releases[major(given)], jar.release, fallback), nil
}

// installation returns the folder with Flink's jars that the environment names; "" for none.
func installation() (dir, variable string) {
	if home := os.Getenv(homeEnv); home != "" && os.Getenv(libEnv) == "" {
		return filepath.Join(home, "lib"), homeEnv
	}
	return os.Getenv(libEnv), libEnv
}

// The variables that say where the SDK is. They are Flink's, and that of Maven's wrapper.
const (
	libEnv        = "FLINK_LIB_DIR"
	homeEnv       = "FLINK_HOME"
	repositoryEnv = "MVNW_REPOURL"
)

const (
	mavenCentral = "https://repo.maven.apache.org/maven2"
	// downloadTime and maxDownload, in bytes, limit the download of one jar. The largest has 52 MB.
	downloadTime, maxDownload = 10 * time.Minute, 64 << 20
	// barWidth is that of the progress bar, in characters.
	barWidth = 20
)

// findSDK returns the paths of Flink's jars: those of a folder that the environment names, or else downloaded ones.
func findSDK(ctx context.Context, release string, log *slog.Logger, progress io.Writer) ([]string, error) {
	if dir, variable := installation(); dir != "" {
		return sdkIn(dir, variable, release)
	}
	cache, err := os.UserCacheDir()
	if err == nil {
		d := download{cmp.Or(os.Getenv(repositoryEnv), mavenCentral), filepath.Join(cache, "weir", "flink-"+release), log, progress}
		var paths []string
		if paths, err = d.all(ctx, string(bundled(release, "sdk.sha256"))); err == nil {
			return paths, nil
		}
	}
	return nil, fmt.Errorf("cannot download Flink's jars: %w; set %s to an installation of Flink %s, %s to a folder with its jars, or %s "+
		"to a Maven mirror", err, homeEnv, release, libEnv, repositoryEnv)
}

// sdkIn leaves out Flink's planner, whose place Weir's takes.
func sdkIn(dir, variable, release string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, connectors.Permanent(fmt.Errorf("%s: %w", variable, err))
	}
	found := false
	for _, e := range entries {
		if name := e.Name(); strings.HasSuffix(name, ".jar") && !strings.HasPrefix(name, "flink-table-planner") {
			paths = append(paths, filepath.Join(dir, name))
			found = found || strings.HasPrefix(name, "flink-dist-"+release+".") ||
				strings.HasPrefix(name, "flink-streaming-java-"+release+".")
		}
	}
	if !found {
		return nil, connectors.Permanent(fmt.Errorf("%s: %s has neither flink-dist nor flink-streaming-java of Flink %s, on which "+
			"this jar runs: name another folder, or unset %[1]s to have the jars downloaded", variable, dir, release))
	}
	return paths, nil
}

// download copies jars from a Maven repository into dir. Several processes may do so at once.
type download struct {
	repository, dir string
	log             *slog.Logger
	progress        io.Writer // may be nil
}

// all returns the paths of the jars of a list like sdk.sha256. It fetches those that are missing or damaged.
func (d download) all(ctx context.Context, list string) (paths []string, err error) {
	if err := os.MkdirAll(d.dir, 0o755); err != nil {
		return nil, err
	}
	jars := slices.Collect(slices.Chunk(strings.Fields(list), 2))
	for i, jar := range jars {
		digest, from := jar[0], jar[1]
		to := filepath.Join(d.dir, path.Base(from))
		if paths = append(paths, to); hasDigest(to, digest) {
			continue
		}
		if d.log.Info("downloading a jar of Flink", "to", to); d.progress != nil {
			bar := strings.Repeat("#", barWidth*(i+1)/len(jars))
			fmt.Fprintf(d.progress, "[%-*s] downloading Flink, jar %d of %d: %s\n", barWidth, bar, i+1, len(jars), to)
		}
		if err := d.one(ctx, from, to, digest); err != nil {
			return nil, fmt.Errorf("%s: %w", path.Base(from), err)
		}
	}
	return paths, nil
}

func hasDigest(path, digest string) bool {
	f, err := newFile(path)
	return err == nil && f.Digest == digest
}

func (d download) one(ctx context.Context, from, to, digest string) error {
	ctx, cancel := context.WithTimeout(ctx, downloadTime)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(d.repository, "/")+"/"+from, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }() // it was only read
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %s", request.URL.Host, response.Status)
	}
	part, err := os.CreateTemp(d.dir, "part-")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(part.Name()) }() // it is gone if it was renamed
	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(part, sum), io.LimitReader(response.Body, maxDownload))
	if err := errors.Join(err, part.Chmod(0o644), part.Close()); err != nil {
		return err
	}
	if got := hex.EncodeToString(sum.Sum(nil)); got != digest {
		return fmt.Errorf("its SHA-256 is %s, not %s", got, digest)
	}
	return os.Rename(part.Name(), to)
}
