package command

import (
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// printHelp lists commands that are in groups by their first word only, so that the list fits on a screen. It changes
// the model, which is safe because the program exits after its help.
func (e environment) printHelp(options kong.HelpOptions, ctx *kong.Context) error {
	if children := ctx.Model.Children; ctx.Selected() == nil && len(children) > 0 && children[0].Group != nil {
		options.Compact, options.NoExpandSubcommands = true, true
	}
	e.correctUsage(ctx.Model.Node)
	return kong.DefaultHelpPrinter(options, ctx)
}

// correctUsage makes the usage lines of a command and its subcommands show only what must be typed. By itself, kong
// lists every required flag, even if the environment can supply it or another flag can replace it.
func (e environment) correctUsage(node *kong.Node) {
	var groups []string
	alternatives := map[string][]string{}
	for _, flag := range node.Flags {
		switch {
		case !flag.Required:
		case isActor(flag):
			flag.Required = false
		case len(e.names[flag.Value]) > 0:
			flag.Required = false
			flag.Help += " Required, as a flag or a variable."
		case len(flag.Xor) > 0:
			flag.Required = false
			group := flag.Xor[0]
			if !slices.Contains(groups, group) {
				groups = append(groups, group)
			}
			alternatives[group] = append(alternatives[group], flag.Summary())
		}
	}
	// kong has no hook for a usage line, so the alternatives become part of the command's name.
	for _, group := range groups {
		node.Name += " (" + strings.Join(alternatives[group], " | ") + ")"
	}
	for _, child := range node.Children {
		e.correctUsage(child)
	}
}
