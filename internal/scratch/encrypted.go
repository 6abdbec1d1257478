package scratch

import "github.com/weirstream/weir/internal/cryptfile"

// Encrypt makes the pool encrypt its files. Call it before the first Open.
func (p *Pool) Encrypt() {
	create := p.create
	p.create = func() (File, error) {
		content, err := cryptfile.New()
		if err != nil {
			return nil, err
		}
		f, err := create()
		if err != nil {
			return nil, err
		}
		return encryptedFile{f, content}, nil
	}
}

type encryptedFile struct {
	file    File
	content *cryptfile.Content
}

func (f encryptedFile) ReadAt(b []byte, at int64) (int, error) {
	return f.content.ReadAt(f.file, b, at)
}
func (f encryptedFile) WriteAt(b []byte, at int64) (int, error) {
	return f.content.WriteAt(f.file, b, at)
}
func (f encryptedFile) Close() error { return f.file.Close() }
