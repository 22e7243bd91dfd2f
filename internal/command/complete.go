package command

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// CompleteArg as the first argument asks for the words that may follow the other arguments.
const CompleteArg = "__complete"

// Complete reports whether args is a shell completion request, and if so prints one candidate per
// line. No output lets the shell complete file names.
func Complete(w io.Writer, node *kong.Node, args []string) bool {
	if len(args) == 0 || args[0] != CompleteArg {
		return false
	}
	for _, word := range args {
		if i := slices.IndexFunc(node.Children, func(child *kong.Node) bool { return child.Name == word }); i >= 0 {
			node = node.Children[i]
		}
	}
	fmt.Fprint(w, strings.Join(candidates(node, args[len(args)-1]), "\n"))
	return true
}

func candidates(node *kong.Node, previous string) []string {
	var words []string
	for _, child := range node.Children {
		if !child.Hidden {
			words = append(words, child.Name)
		}
	}
	if node.DefaultCmd != nil {
		node = node.DefaultCmd
	}
	for _, flag := range slices.Concat(node.AllFlags(true)...) {
		if previous == "--"+flag.Name && !flag.IsBool() {
			return flag.EnumSlice()
		}
		words = append(words, "--"+flag.Name)
	}
	return words
}
