package conf

import (
	"regexp"
	"strconv"
	"strings"
)

const whitespace = " \t\f\n\r\v"

// stripComment removes a comment and the surrounding blanks. Only double quotes and a backslash protect # and !.
func stripComment(line string) string {
	var out strings.Builder
	quoted := false
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '\\' && i+1 < len(line):
			if i++; quoted || line[i] != '#' && line[i] != '!' {
				out.WriteByte(c)
			}
		case c == '"':
			quoted = !quoted
		case !quoted && (c == '#' || c == '!'):
			return strings.Trim(out.String(), " \t")
		}
		out.WriteByte(line[i])
	}
	return strings.Trim(out.String(), " \t")
}

// fields splits an ordinary statement: at white space and at double quotes, without escapes.
func fields(text string) []string {
	var words []string
	for {
		if text = strings.TrimLeft(text, whitespace); text == "" {
			return words
		}
		var word string
		if text[0] == '"' {
			word, text, _ = strings.Cut(text[1:], `"`)
		} else if end := strings.IndexAny(text, whitespace+`"`); end >= 0 {
			word, text = text[:end], text[end:]
		} else {
			word, text = text, ""
		}
		words = append(words, word)
	}
}

// Command reads a statement whose first argument is a command line. keepalived splits the statement, and then splits that
// argument again. rest are the words after it. ok is false if the command is missing or its quotes are unbalanced.
func (s *Statement) Command() (argv, rest []string, ok bool) {
	words := shellFields(s.Text, false)
	if len(words) < 2 {
		return nil, nil, false
	}
	argv = shellFields(words[1], true)
	return argv, words[2:], len(argv) > 0 && argv[0] != ""
}

// shellFields splits at white space outside single or double quotes. It returns nil for an unfinished quote or escape.
func shellFields(text string, unescape bool) []string {
	var words []string
	var word []byte
	var quote byte
	inWord := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 == len(text):
			return nil
		case c == '\\':
			value, length := backslashed(text[i+1:], unescape)
			word, i = append(word, value...), i+length
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
			word = append(word, c)
		case c == '"' || c == '\'':
			quote = c
		case strings.IndexByte(whitespace, c) < 0:
			word = append(word, c)
		default:
			if inWord {
				words = append(words, string(word))
			}
			word, inWord = nil, false
			continue
		}
		inWord = true
	}
	if quote != 0 {
		return nil
	}
	if inWord {
		words = append(words, string(word))
	}
	return words
}

// backslashed returns what a backslash and the text after it stand for, and how many bytes of that text it used.
func backslashed(text string, unescape bool) (value []byte, length int) {
	if !unescape {
		return []byte{'\\', text[0]}, 1
	}
	decoded, length := escape(text)
	return []byte{decoded}, length
}

var numericEscape = regexp.MustCompile(`^(x[0-9a-fA-F]{1,2}|[0-7]{1,3})`)

// escape decodes the text after a backslash, and returns how many bytes it used.
func escape(text string) (value byte, length int) {
	if digits := numericEscape.FindString(text); digits != "" {
		n, _ := strconv.ParseUint("0"+digits, 0, 16) // the pattern admits only valid numbers
		return byte(n), len(digits)
	}
	if text[0] == 'c' && len(text) > 1 {
		return text[1] & 0x1f, 2
	}
	if i := strings.IndexByte("abEfnrtv", text[0]); i >= 0 {
		return "\a\b\x1b\f\n\r\t\v"[i], 1
	}
	return text[0], 1
}
