package leader

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/node/registry"
)

// MaxParamBytes bounds the parameters of a job together, such as its SQL script. They are sent to each slot in one
// control message, which may have 8 MiB.
const MaxParamBytes = 7 << 20

// sideParamBytes are allowed beside a parameter of the full size, for the job's name and the like.
const sideParamBytes = 64 << 10

// compressFrom, in bytes, is the size of a parameter that earlier releases refuse. They can read all smaller ones.
const compressFrom = 64 << 10

// compressedMagic begins a parameter that a job's record stores as gzip in base64.
const compressedMagic = "\x00gzip:"

// checkParamSize refuses parameters that would not reach the slots.
func checkParamSize(params map[string]string) error {
	size, largest := 0, 0
	for name, value := range params {
		size, largest = size+len(name)+len(value), max(largest, len(value))
	}
	if largest > MaxParamBytes || size > MaxParamBytes+sideParamBytes {
		return fmt.Errorf("the job's script or parameters have %d bytes, and the limit is %d: split a script into several jobs, "+
			"and put data into files", size, MaxParamBytes)
	}
	return nil
}

// compressArg returns a parameter in the form in which all jobmanagers keep it in memory.
func compressArg(value string) (string, error) {
	if len(value) < compressFrom && !strings.HasPrefix(value, compressedMagic) {
		return value, nil
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := io.WriteString(w, value)
	err = errors.Join(err, w.Close())
	return compressedMagic + base64.StdEncoding.EncodeToString(packed.Bytes()), err
}

// expandArg reverses compressArg.
func expandArg(stored string) (string, error) {
	packed, compressed := strings.CutPrefix(stored, compressedMagic)
	if !compressed {
		return stored, nil
	}
	r, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(packed)))
	if err != nil {
		return "", err
	}
	value, err := io.ReadAll(r)
	return string(value), err
}

// sealed compresses and encrypts a text.
func (m *Metadata) sealed(text string) (string, error) {
	text, err := compressArg(text)
	if err != nil {
		return "", err
	}
	return m.keys.Seal(text)
}

// sealedArg returns a parameter as the record of a job stores it. The name of a SQL job stays readable, for lists of
// jobs.
func (m *Metadata) sealedArg(program, name, value string) (_ string, err error) {
	if !registry.IsPlanned(program) || name != "name" {
		value, err = m.sealed(value)
		if err != nil {
			return "", fmt.Errorf("parameter %s: %w", name, err)
		}
	}
	return name + "=" + value, nil
}

// ArgsOf returns the parameters of a job as NAME=VALUE. After an error, it leaves out those that it cannot decrypt.
func (m *Metadata) ArgsOf(j metadata.Job) (args []string, err error) {
	for _, arg := range j.Args {
		name, stored, _ := strings.Cut(arg, "=")
		value, failed := m.keys.Unseal(stored)
		if failed != nil {
			err = fmt.Errorf("job %s: its parameter %s is encrypted: %w", j.ID, name, failed)
			continue
		}
		if value, failed = expandArg(value); failed != nil {
			err = fmt.Errorf("job %s: its parameter %s is damaged: %w", j.ID, name, failed)
			continue
		}
		args = append(args, name+"="+value)
	}
	return args, err
}
