package root

import (
	"fmt"

	"waybill/internal/command"
)

type completionCommand struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"bash, zsh or fish. To load it in bash: source <(waybill completion bash)"`
}

var completionScripts = map[string]string{
	"bash": `_waybill() {
	COMPREPLY=($(compgen -W "$("$1" __complete "${COMP_WORDS[@]:1:COMP_CWORD-1}")" -- "$2"))
}
complete -o default -F _waybill waybill`,

	"zsh": `#compdef waybill
_waybill() {
	compadd -- ${(f)"$(waybill __complete ${words[2,CURRENT-1]})"} || _files
}
if [[ $funcstack[1] == _waybill ]]; then _waybill; else compdef _waybill waybill; fi`,

	"fish": `complete -c waybill -a '(waybill __complete (commandline -opc)[2..-1])'`,
}

// Run prints the script.
func (c completionCommand) Run(p *command.Process) error {
	_, err := fmt.Fprintln(p.Stdout, completionScripts[c.Shell])
	return err
}
