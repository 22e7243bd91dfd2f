package sheet

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"slices"
	"strings"

	"waybill/carrier/invoice"
)

// maxRow limits the size of a row, and so of a cell.
const maxRow = 64 << 10

// scanner splits text into CSV records. Unlike encoding/csv it accepts CR line endings, and after
// an unclosed quotation mark it resumes at the next line, so that no row is lost.
type scanner struct {
	lines *bufio.Scanner
	// ahead holds lines that were peeked at; taken counts those consumed.
	ahead     []string
	taken     int
	delimiter byte
	cells     []string
	// enough, unless it is 0, is the number of cells after which a record may be cut off.
	enough int
}

// record is one CSV record. Its cells are valid until the next is read.
type record struct {
	no     int
	cells  []string
	broken bool
}

func newScanner(t *Table) (*scanner, error) {
	text, err := t.text()
	if err != nil {
		return nil, err
	}
	s := &scanner{lines: bufio.NewScanner(text)}
	s.lines.Buffer(nil, maxRow)
	s.lines.Split(splitLine)
	header, err := s.peek(t.TitleLines)
	if errors.Is(err, io.EOF) {
		return nil, emptyFile()
	}
	s.delimiter = delimiterOf(header)
	return s, err
}

func emptyFile() error {
	return &invoice.FileError{Fault: invoice.FileEmpty, Advice: "the file is empty: download it again"}
}

// splitLine splits at LF, CRLF or CR.
func splitLine(data []byte, atEOF bool) (int, []byte, error) {
	// Two searches for one byte are much faster than bytes.IndexAny.
	line, _, found := bytes.Cut(data, []byte("\n"))
	i := bytes.IndexByte(line, '\r')
	if i < 0 && found {
		i = len(line)
	}
	switch {
	case i < 0 && atEOF && len(data) > 0:
		return len(data), data, nil
	case i < 0, i == len(data)-1 && !atEOF:
		return 0, nil, nil
	case bytes.HasPrefix(data[i:], []byte("\r\n")):
		return i + 2, data[:i], nil
	}
	return i + 1, data[:i], nil
}

// peek returns the nth unconsumed line.
func (s *scanner) peek(n int) (string, error) {
	for len(s.ahead) <= n {
		if s.lines.Err() == nil && s.lines.Scan() {
			s.ahead = append(s.ahead, s.lines.Text())
			continue
		}
		if errors.Is(s.lines.Err(), bufio.ErrTooLong) {
			return "", invoice.Unreadable("row %d is larger than the limit of %d KiB: download the file again",
				s.taken+len(s.ahead)+1, maxRow>>10)
		}
		return "", cmp.Or(s.lines.Err(), io.EOF)
	}
	return s.ahead[n], nil
}

// maxRecordLines limits the line breaks inside the quoted cells of one record.
const maxRecordLines = 100

// next reads a record. One that spans lines must have width cells, unless width is 0.
func (s *scanner) next(width int) (record, error) {
	text, err := s.peek(0)
	if err != nil {
		return record{}, err
	}
	used := 1
	ok, open := s.split(text)
	for ; open && used < maxRecordLines && len(text) < maxRow; used++ {
		more, err := s.peek(used)
		if err != nil {
			break
		}
		if text += "\n" + more; strings.Contains(more, `"`) {
			ok, open = s.split(text)
		}
	}
	r := record{no: s.taken + 1, cells: s.cells}
	// Two stray quotation marks in one column would otherwise swallow the rows between them.
	if !ok || used > 1 && width > 0 && (len(s.cells) < width || s.holdsRow(width)) {
		r.cells, r.broken, used = nil, true, 1
	}
	s.taken += used
	s.ahead = slices.Delete(s.ahead, 0, used)
	return r, nil
}

func (s *scanner) holdsRow(width int) bool {
	return slices.ContainsFunc(s.cells, func(cell string) bool {
		return strings.Contains(cell, "\n") && strings.Count(cell, string(s.delimiter)) >= max(width-1, 3)
	})
}

// split parses text into s.cells. open reports that it ends inside a quoted cell.
func (s *scanner) split(text string) (ok, open bool) {
	s.cells = s.cells[:0]
	if !strings.Contains(text, `"`) {
		s.splitPlain(text)
		return true, false
	}
	for more := true; more; {
		var cell string
		if strings.HasPrefix(strings.TrimLeft(text, " "), `"`) {
			if cell, text, ok = unquote(strings.TrimLeft(text, " ")[1:]); !ok {
				return false, true
			}
			var rest string
			if rest, text, more = s.cut(text); strings.TrimSpace(rest) != "" {
				return false, false
			}
		} else if cell, text, more = s.cut(text); cell != "" && strings.Contains(cell, `"`) && !strings.HasPrefix(cell, `="`) {
			return false, false
		}
		s.cells = append(s.cells, cell)
	}
	return true, false
}

// splitPlain is split for text without quotation marks.
func (s *scanner) splitPlain(text string) {
	cells, delimiter, start := s.cells, s.delimiter, 0
	for i := range len(text) {
		if text[i] != delimiter {
			continue
		}
		if cells, start = append(cells, text[start:i]), i+1; len(cells) == s.enough {
			s.cells = cells
			return
		}
	}
	cells = append(cells, text[start:])
	s.cells = cells
}

// cut uses a loop, because most cells are too short for strings.IndexByte to be faster.
func (s *scanner) cut(text string) (cell, rest string, more bool) {
	for i := range len(text) {
		if text[i] == s.delimiter {
			return text[:i], text[i+1:], true
		}
	}
	return text, "", false
}

// unquote reads up to the closing quotation mark.
func unquote(text string) (cell, rest string, closed bool) {
	for i := 0; i < len(text); i++ {
		if text[i] != '"' {
			continue
		}
		if i++; i == len(text) || text[i] != '"' {
			return strings.ReplaceAll(text[:i-1], `""`, `"`), text[i:], true
		}
	}
	return "", "", false
}

// delimiterOf returns the delimiter that occurs most often outside quoted cells.
func delimiterOf(line string) byte {
	var counts [256]int
	for i := range len(line) {
		if line[i] == '"' || counts['"']%2 == 0 {
			counts[line[i]]++
		}
	}
	return slices.MaxFunc([]byte(",;\t|"), func(a, b byte) int { return counts[a] - counts[b] })
}
