package root

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"waybill/internal/contract/carrierkind"
	"waybill/internal/platform/command"
	"waybill/internal/platform/suggest"
)

// question is one value that init needs, from a flag or from the terminal.
type question struct {
	label string

	// source is how a script supplies the value.
	source string

	get func() string
	set func(string)

	// fallback is used if there is no answer. Without one, an answer is required unless the question is optional.
	fallback string
	optional bool

	// hidden answers may hold a secret, so they are not shown as they are typed.
	hidden bool
}

func field(label, source string, value *string) question {
	return question{label: label, source: source, get: func() string { return *value }, set: func(s string) { *value = s }}
}

func (q question) or(fallback string) question { q.fallback, q.optional = fallback, true; return q }

func (q question) secret() question { q.hidden = true; return q }

func (c *initCommand) kind() carrierkind.Kind {
	kind, _ := carrierkind.Named(c.Account.Kind)
	return kind
}

// answerAll passes each question to answer. Later questions depend on earlier answers.
func (c *initCommand) answerAll(getenv func(string) string, answer func(question) error) error {
	ask := func(questions ...question) (err error) {
		for i := 0; i < len(questions) && err == nil; i++ {
			err = answer(questions[i])
		}
		return err
	}
	a, s, kinds, before := &c.Account, &c.Sender, strings.Join(carrierkind.Names(), ", "), c.kind()
	err := ask(
		field("Database URL (postgres://USER:PASSWORD@HOST/NAME)", "--database-url", &c.DatabaseURL).secret(),
		field("Carrier ("+kinds+")", "--carrier", &a.Kind))
	if err != nil {
		return err
	}
	if a.Kind = strings.ToLower(a.Kind); before.Title != "" && before.Title != c.kind().Title {
		*a, c.secret = initAccount{Kind: a.Kind, Sandbox: a.Sandbox}, "" // One carrier's secret must not be sent to another.
	}
	if c.kind().Title == "" {
		return wrongAnswerError("the carrier must be one of " + kinds + "." + suggest.Hint(a.Kind, carrierkind.Names()))
	}
	err = ask(append(c.accountQuestions(getenv),
		field("Sender's name", "--sender-name", &s.Name).or(""),
		field("Sender's company", "--sender-company", &s.Company).or(""),
		field("Street and number", "--sender-street", &s.Street),
		field("Suite or unit", "--sender-street2", &s.Street2).or(""),
		field("City", "--sender-city", &s.City),
		field("State or province", "--sender-state", &s.State).or(""),
		field("Postal code", "--sender-postal-code", &s.PostalCode).or(""),
		field("Country", "--sender-country", &s.Country).or("US"),
		field("Phone", "--sender-phone", &s.Phone).or(""),
		field("Email", "--sender-email", &s.Email).or(""))...)
	if s.Country = strings.ToUpper(s.Country); err != nil || s.Country == "US" {
		return err
	}
	return ask(field("Currency that the account is billed in", "--currency", &a.Currency))
}

func (c *initCommand) accountQuestions(getenv func(string) string) []question {
	kind, a := c.kind(), &c.Account
	if a.Kind == carrierkind.Simulator {
		return nil
	}
	c.secret = cmp.Or(c.secret, getenv(kind.Secret.Name))
	if a.Sandbox {
		c.sandboxAnswer = "yes"
	}
	questions := []question{
		{
			label: "Use the sandbox, whose labels are free and cannot be shipped? (yes or no)", source: "--sandbox",
			get: func() string { return c.sandboxAnswer },
			set: func(s string) { // Only a clear "no" selects production.
				c.sandboxAnswer, a.Sandbox = s, !strings.EqualFold(s, "no") && !strings.EqualFold(s, "n")
			},
		},
		field(kind.Title+" "+kind.Secret.Label, "the variable "+kind.Secret.Name, &c.secret).secret(),
	}
	if kind.Account.Default == "" {
		questions = append(questions, field(kind.Title+" "+kind.Account.Label, "--account", &a.Number))
	}
	if a.Options == nil {
		a.Options = map[string]string{}
	}
	for _, option := range kind.Options {
		questions = append(questions, question{
			label: kind.Title + " " + option.Label, source: "--option " + option.Name + "=VALUE", fallback: option.Default,
			get: func() string { return a.Options[option.Name] }, set: func(s string) { a.Options[option.Name] = s },
		})
	}
	return questions
}

// wrongAnswerError is a mistake that answering again can correct.
type wrongAnswerError string

func (e wrongAnswerError) Error() string { return string(e) }

// takeFlags fills in the defaults, and lists every required value that is missing.
func (c *initCommand) takeFlags(getenv func(string) string) error {
	c.sandboxAnswer = "no" // The flag --sandbox overrides this.
	var missing []string
	err := c.answerAll(getenv, func(q question) error {
		value := cmp.Or(strings.TrimSpace(q.get()), q.fallback)
		switch {
		case strings.ContainsAny(value, "\r\n"):
			return fmt.Errorf("%s must be one line", q.source)
		case value != "":
			q.set(value)
		case !q.optional:
			missing = append(missing, fmt.Sprintf("  %s: %s", q.source, q.label))
		}
		return nil
	})
	if len(missing) > 0 && (err == nil || c.Account.Kind == "") {
		return fmt.Errorf("these values are missing. Supply them, or run init on a terminal to be asked:\n%s", strings.Join(missing, "\n"))
	}
	return err
}

func isTerminal(p *command.Process) bool {
	out, ok := p.Stdout.(*os.File)
	return ok && term.IsTerminal(int(out.Fd())) && term.IsTerminal(int(os.Stdin.Fd()))
}

// interview asks on the terminal. Flags that supply every required value are taken without a question.
func (c *initCommand) interview(p *command.Process) error {
	if complete := *c; c.Account.Kind != "" && complete.takeFlags(p.Getenv) == nil {
		*c = complete
		return c.check(p)
	}
	screen := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{os.Stdin, p.Stdout}, "")
	if width, height, err := term.GetSize(int(os.Stdin.Fd())); err == nil && width > 0 {
		_ = screen.SetSize(width, height) // It fails only if it cannot redraw, and nothing is drawn yet.
	}
	return c.askUntilValid(p, func(prompt string, hidden bool) (string, error) {
		previous, err := term.MakeRaw(int(os.Stdin.Fd()))
		if err != nil {
			return "", err
		}
		defer func() { _ = term.Restore(int(os.Stdin.Fd()), previous) }()
		if hidden {
			return screen.ReadPassword(prompt)
		}
		screen.SetPrompt(prompt)
		return screen.ReadLine()
	})
}

// askUntilValid first asks the questions that have no answer. After a mistake it asks all of them, and offers the
// earlier answers.
func (c *initCommand) askUntilValid(p *command.Process, readLine func(prompt string, hidden bool) (string, error)) error {
	for again := false; p.Ctx.Err() == nil; again = true {
		err := c.answerAll(p.Getenv, func(q question) error {
			if q.get() != "" && !again {
				return nil
			}
			return q.ask(readLine)
		})
		if _, wrong := errors.AsType[wrongAnswerError](err); err != nil && !wrong {
			return errors.New("cancelled; nothing was changed")
		}
		if err == nil {
			if err = c.check(p); err == nil {
				return nil
			}
		}
		fmt.Fprintf(p.Stdout, "\nThat did not work: %v\nPress Enter to keep an answer, type - to clear it, or press Ctrl-C to stop.\n\n", err)
	}
	return p.Ctx.Err()
}

// ask repeats the question until it has an answer or needs none.
func (q question) ask(readLine func(prompt string, hidden bool) (string, error)) error {
	for {
		current, prompt := cmp.Or(q.get(), q.fallback), q.label
		switch {
		case q.hidden && current != "":
			prompt += " [as before]"
		case q.hidden:
			prompt += " [not shown as you type]"
		case current != "":
			prompt += " [" + current + "]"
		case q.optional:
			prompt += " [optional]"
		}
		line, err := readLine(prompt+": ", q.hidden)
		if err != nil {
			return err
		}
		answer := cmp.Or(strings.TrimSpace(line), current)
		if answer == "-" {
			answer = q.fallback
		}
		if answer != "" || q.optional {
			q.set(answer)
			return nil
		}
	}
}
