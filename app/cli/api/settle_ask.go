package api

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/term"

	"waybill/internal/command"
	"waybill/internal/loop"
)

var errCancelled = errors.New("cancelled; nothing was changed")

// asker asks the operator a question, and reports whether the answer is yes.
type asker func(question string) bool

// terminalQuestions returns nil unless the input and both outputs are a terminal. A script that redirects any of
// them is therefore never asked.
func terminalQuestions(p *command.Process) asker {
	for _, stream := range []any{os.Stdin, p.Stdout, p.Stderr} {
		if file, ok := stream.(*os.File); !ok || !term.IsTerminal(int(file.Fd())) {
			return nil
		}
	}
	input := bufio.NewReader(os.Stdin)
	return func(question string) bool {
		if p.Ctx.Err() != nil {
			return false
		}
		fmt.Fprintf(p.Stderr, "%s [y/N] ", question)
		// A signal cannot interrupt a read from the terminal.
		line, err := loop.Await(p.Ctx, func() (string, error) { return input.ReadString('\n') })
		if err != nil {
			fmt.Fprintln(p.Stderr)
			return false
		}
		answer := strings.ToLower(strings.TrimSpace(line))
		return answer == "y" || answer == "yes"
	}
}
