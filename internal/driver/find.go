package driver

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// Directories returns the host directories with drivers, in search order: the administrator's, then that of packages.
func Directories() []string { return []string{"/opt/quorate/drivers", "/usr/lib/quorate/drivers"} }

// ErrNotFound means that none of the directories has the driver.
var ErrNotFound = errors.New("is not installed")

// Find returns the path of a driver. With ErrNotFound it returns the path at which to install it.
func Find(dirs []string, name string) (string, error) {
	if name == "" || strings.ContainsRune(name, '/') || strings.HasPrefix(name, ".") {
		return "", fmt.Errorf("%q is not the name of a driver", name)
	}
	for _, dir := range dirs {
		path := filepath.Join(dir, name)
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			return path, err
		}
	}
	return filepath.Join(dirs[0], name), fmt.Errorf("the driver %s %w: copy it to %s on this host", name, ErrNotFound, strings.Join(dirs, " or "))
}

// CheckFile returns an error unless path is an executable file that only root can change.
func CheckFile(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() || info.Mode()&0o111 == 0 {
		return fmt.Errorf("the driver %s is not an executable file: run chmod 755 on it", path)
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); ok && stat.Uid != 0 || info.Mode()&0o022 != 0 {
		return fmt.Errorf("the driver %s runs as root, but other users can change it: run chown root and chmod 755 on it", path)
	}
	return nil
}
