package pacemaker

import (
	"bytes"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// asUTF8 removes a byte order mark, and converts UTF-16 that has one, as PowerShell writes it.
func asUTF8(data []byte) ([]byte, error) {
	if bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff")) {
		var err error
		if data, err = unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM).NewDecoder().Bytes(data); err != nil {
			return nil, wrong(1, "invalid UTF-16: %v", err)
		}
	}
	if bytes.IndexByte(data[:min(len(data), 4)], 0) >= 0 {
		return nil, wrong(1, "the file is binary, UTF-32, or UTF-16 without a byte order mark: convert it to UTF-8, for instance with iconv")
	}
	return bytes.TrimPrefix(data, []byte("\ufeff")), nil
}

// declaredCharset accepts the XML declaration of a file that asUTF8 has converted, and refuses other encodings.
func declaredCharset(charset string, text io.Reader) (io.Reader, error) {
	if strings.HasPrefix(strings.ToUpper(charset), "UTF-16") {
		return text, nil
	}
	return nil, fmt.Errorf("the encoding %q is not UTF-8: convert the file first, for instance with iconv", charset)
}
