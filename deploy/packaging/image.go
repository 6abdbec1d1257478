package main

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"encoding/pem"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	oci "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// imageUser is the unprivileged user of the image, as in deploy/Dockerfile.
const imageUser = 65532

// layout is the content of an OCI image layout.
type layout struct {
	files []file
	err   error // the first failure
}

func (l *layout) encode(v any) []byte {
	data, err := json.Marshal(v)
	if l.err == nil {
		l.err = err
	}
	return data
}

func (l *layout) add(name string, data []byte) {
	l.files = append(l.files, file{name: name, mode: 0o644, data: data})
}

func (l *layout) blob(mediaType string, data []byte) oci.Descriptor {
	d := oci.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(data), Size: int64(len(data))}
	l.add(blobPath(d), data)
	return d
}

func blobPath(d oci.Descriptor) string { return oci.ImageBlobsDir + "/sha256/" + d.Digest.Encoded() }

// dockerManifest is an entry of manifest.json, which "docker load" needs unless it uses containerd's image store.
type dockerManifest struct {
	Config   string
	RepoTags []string
	Layers   []string
}

// image writes an OCI image archive with one image for each binary, under one index.
func (r *release) image(w io.Writer, binaries []binary) error {
	base, err := r.baseFiles()
	if err != nil {
		return err
	}
	var l layout
	v2 := specs.Versioned{SchemaVersion: 2}
	index := oci.Index{Versioned: v2, MediaType: oci.MediaTypeImageIndex}
	var forDocker []dockerManifest
	for i, b := range binaries {
		var packed bytes.Buffer
		z, unpacked := gzip.NewWriter(&packed), digest.SHA256.Digester()
		files := append([]file{{name: "usr/bin/weir", mode: 0o755, source: b.path}}, base...)
		if err := writeTar(io.MultiWriter(z, unpacked.Hash()), files, r.time); err != nil {
			return err
		}
		if err := z.Close(); err != nil {
			return err
		}
		platform := oci.Platform{OS: b.os, Architecture: b.arch}
		layer := l.blob(oci.MediaTypeImageLayerGzip, packed.Bytes())
		config := l.blob(oci.MediaTypeImageConfig, l.encode(oci.Image{
			Created: &r.time, Platform: platform, Config: r.imageConfig(),
			RootFS: oci.RootFS{Type: "layers", DiffIDs: []digest.Digest{unpacked.Digest()}},
		}))
		manifest := l.blob(oci.MediaTypeImageManifest, l.encode(oci.Manifest{
			Versioned: v2, MediaType: oci.MediaTypeImageManifest, Config: config, Layers: []oci.Descriptor{layer},
		}))
		manifest.Platform = &platform
		index.Manifests = append(index.Manifests, manifest)
		tag := "weir:" + r.version
		if i > 0 { // this format has one platform for each tag
			tag += "-" + b.arch
		}
		forDocker = append(forDocker, dockerManifest{Config: blobPath(config), RepoTags: []string{tag}, Layers: []string{blobPath(layer)}})
	}
	named := l.blob(oci.MediaTypeImageIndex, l.encode(index))
	named.Annotations = map[string]string{oci.AnnotationRefName: r.version, "io.containerd.image.name": "docker.io/library/weir:" + r.version}
	l.add(oci.ImageIndexFile, l.encode(oci.Index{Versioned: v2, MediaType: oci.MediaTypeImageIndex, Manifests: []oci.Descriptor{named}}))
	l.add(oci.ImageLayoutFile, l.encode(oci.ImageLayout{Version: oci.ImageLayoutVersion}))
	l.add("manifest.json", l.encode(forDocker))
	if l.err != nil {
		return l.err
	}
	return writeTar(w, l.files, r.time)
}

func (r *release) imageConfig() oci.ImageConfig {
	return oci.ImageConfig{
		User: "65532:65532", WorkingDir: "/data", Entrypoint: []string{"weir"}, Cmd: []string{"start"},
		Env: []string{"PATH=/usr/bin", "WEIR_NODE_DATA_DIR=/data"},
		ExposedPorts: map[string]struct{}{
			"8081/tcp": {}, "7946/tcp": {}, "7946/udp": {}, "6121/tcp": {}, "6123/tcp": {}, "6124/tcp": {},
		},
		Labels: map[string]string{
			oci.AnnotationTitle: "weir", oci.AnnotationDescription: description, oci.AnnotationSource: homepage,
			oci.AnnotationLicenses: license, oci.AnnotationVersion: r.version, oci.AnnotationRevision: r.revision,
		},
	}
}

// baseFiles returns the contents of the image besides the binary: directories, licences, Mozilla's CA certificates and Go's time zones.
func (r *release) baseFiles() ([]file, error) {
	var certificates []byte
	for root := range bundle.Roots() {
		if root.Constraint == nil { // a PEM file cannot express constraints
			certificates = append(certificates, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	files := []file{
		{name: "data", mode: os.ModeDir | 0o700, owner: imageUser},
		{name: "tmp", mode: os.ModeDir | os.ModeSticky | 0o777},
		{name: "etc/ssl/certs/ca-certificates.crt", mode: 0o644, data: certificates},
		{name: "usr/share/doc/weir/LICENSE", mode: 0o644, source: filepath.Join(r.root, "LICENSE")},
		{name: "usr/share/doc/weir/" + noticesName, mode: 0o644, source: r.notices},
	}
	goroot, err := r.output("go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	zones, err := zip.OpenReader(filepath.Join(goroot, "lib", "time", "zoneinfo.zip"))
	if err != nil {
		return nil, err
	}
	defer zones.Close()
	for _, zone := range zones.File {
		if zone.FileInfo().IsDir() {
			continue
		}
		data, err := fs.ReadFile(zones, zone.Name)
		if err != nil {
			return nil, err
		}
		files = append(files, file{name: "usr/share/zoneinfo/" + zone.Name, mode: 0o644, data: data})
	}
	return files, nil
}
