package load

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/pkg/manifest"
)

// Files is what ReadPaths has found.
type Files struct {
	Sources []manifest.Source
	// Skipped is the number of kustomizations and their patches, which are not in Sources.
	Skipped int
	// Notes tell the user what the sources leave out.
	Notes []string
}

// ReadPaths reads files, the manifests below directories, and standard input for "-". It reads each file once, however many names it
// has, and checks the sizes of all files before it reads the first.
func ReadPaths(paths []string, stdin io.Reader) (Files, error) {
	f := &finder{seen: map[string]*input{}, patches: map[string]bool{}, stdin: stdin}
	for _, path := range paths {
		if err := f.addArgument(path); err != nil {
			return Files{}, flagError{err}
		}
	}
	// Only reading tells the size of a pipe or device, so they come first: refusing one then costs no more memory than the limit.
	for _, regular := range []bool{false, true} {
		for _, in := range f.inputs {
			if in.regular != regular {
				continue
			}
			if err := f.read(in); err != nil {
				return Files{}, err
			}
		}
	}
	f.inputs = slices.DeleteFunc(f.inputs, f.readKustomization)
	for _, in := range f.inputs {
		if f.patches[in.identity] {
			f.Skipped++
		} else {
			f.Sources = append(f.Sources, in.Source)
		}
	}
	return f.Files, nil
}

// flagError blames the flag -f for a path that cannot be used.
type flagError struct{ error }

func (e flagError) Error() string { return "flag -f: " + e.error.Error() }
func (e flagError) Unwrap() error { return e.error }

// WithoutFlag returns an error of ReadPaths for a command that did not get the path from the flag -f.
func WithoutFlag(err error) error {
	if blamed, ok := errors.AsType[flagError](err); ok {
		return blamed.error
	}
	return err
}

// input is a file to read.
type input struct {
	manifest.Source
	identity string
	regular  bool
	size     int64
}

// finder collects the files behind the arguments.
type finder struct {
	Files
	stdin  io.Reader
	inputs []*input
	// seen has the files and directories by their identity. A directory has no input.
	seen map[string]*input
	// patches has the identities of the files that a kustomization uses as patches.
	patches map[string]bool
	total   int64
}

// identityOf returns the same text for all names of a file.
func identityOf(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		if resolved, err := filepath.EvalSymlinks(absolute); err == nil {
			return resolved
		}
	}
	return path // such as /dev/fd/63, a pipe
}

func (f *finder) addArgument(path string) error {
	if path == "-" {
		return f.add(&input{Source: manifest.Source{Name: path}, identity: path})
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return f.addFile(path, info, false)
	}
	found, err := f.addDirectory(path)
	if err == nil && !found {
		return fmt.Errorf("there is no .yaml, .yml or .json file below %s", path)
	}
	return err
}

// addDirectory adds the manifests below a directory, following symbolic links, and reports whether there may be any.
func (f *finder) addDirectory(directory string) (found bool, err error) {
	identity := identityOf(directory)
	if _, visited := f.seen[identity]; visited {
		return len(f.inputs) > 0, nil
	}
	f.seen[identity] = nil
	entries, err := os.ReadDir(directory)
	if err != nil {
		return false, err
	}
	for _, entry := range entries {
		below, err := f.addEntry(filepath.Join(directory, entry.Name()))
		if err != nil {
			return false, err
		}
		found = found || below
	}
	return found, nil
}

func (f *finder) addEntry(path string) (found bool, err error) {
	wanted := slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(path)) || isKustomization(path)
	switch info, err := os.Stat(path); {
	case err != nil && wanted:
		return false, err
	case err != nil: // a broken link to something else
	case info.IsDir() && info.Name() != ".git":
		return f.addDirectory(path)
	case wanted && info.Mode().IsRegular():
		return true, f.addFile(path, info, true)
	}
	return false, nil //nolint:nilerr // only a file that may be a manifest must be readable
}

func (f *finder) addFile(path string, info fs.FileInfo, discovered bool) error {
	return f.add(&input{
		Source: manifest.Source{Name: path, Discovered: discovered}, identity: identityOf(path), regular: info.Mode().IsRegular(), size: info.Size(),
	})
}

func (f *finder) add(in *input) error {
	if earlier := f.seen[in.identity]; earlier != nil {
		earlier.Discovered = earlier.Discovered && in.Discovered
		return nil
	}
	f.seen[in.identity], f.inputs = in, append(f.inputs, in)
	f.total += in.size
	if err := manifest.CheckSize(in.size, f.total); err != nil {
		return fmt.Errorf("%s: %w", in.Name, err)
	}
	return nil
}

func (f *finder) read(in *input) error {
	from, name := f.stdin, "standard input"
	if in.identity != "-" {
		file, err := os.Open(in.Name)
		if err != nil {
			return fmt.Errorf("reading manifests: %w", err)
		}
		defer file.Close()
		from, name = file, in.Name
	}
	others := f.total - in.size
	content, err := ReadBounded(from, in.size, func(size int64) error { return manifest.CheckSize(size, others+size) })
	if err != nil {
		return fmt.Errorf("reading %s: %w", name, err)
	}
	in.Content, f.total = content, others+int64(len(content))
	return nil
}
