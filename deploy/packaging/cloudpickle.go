package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

const (
	cloudpickleFolder = "python/weir/_cloudpickle" // in the checkout
	wheelsFolder      = "wheels"                   // in the directory for temporary files
)

// cloudpickleOverlay downloads the pinned wheel of cloudpickle into work, and returns a file for go build's flag
// -overlay. The overlay adds the wheel to the embedded Python package without changing the checkout, so that a
// released binary runs Python functions without a network.
func (r *release) cloudpickleOverlay(work string) (string, error) {
	folder := filepath.Join(r.root, cloudpickleFolder)
	wheels := filepath.Join(work, wheelsFolder)
	pip := exec.Command("python3", "-m", "pip", "download", "--quiet", "--disable-pip-version-check", "--no-deps", "--only-binary", ":all:",
		"--require-hashes", "--requirement", filepath.Join(folder, "requirements.txt"), "--dest", wheels)
	if out, err := pip.CombinedOutput(); err != nil {
		return "", fmt.Errorf("downloading cloudpickle, which needs python3 with pip: %w\n%s", err, out)
	}
	entries, err := os.ReadDir(wheels)
	if err != nil {
		return "", err
	}
	added := map[string]string{}
	for _, e := range entries {
		added[filepath.Join(folder, e.Name())] = filepath.Join(wheels, e.Name())
	}
	content, err := json.Marshal(map[string]any{"Replace": added})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(work, "overlay.json")
	return overlay, os.WriteFile(overlay, content, 0o644)
}
