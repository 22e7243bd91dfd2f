package root

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"golang.org/x/term"

	"waybill/carrier/carrierkind"
	"waybill/internal/command"
	"waybill/internal/loop"
	"waybill/internal/suggest"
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

	// choices are the valid answers, in lower case. Without them, any answer is valid.
	choices []string
}

func field(label, source string, value *string) question {
	return question{label: label, source: source, get: func() string { return *value }, set: func(s string) { *value = s }}
}

func (q question) or(fallback string) question { q.fallback, q.optional = fallback, true; return q }

func (q question) secret() question { q.hidden = true; return q }

func (q question) requiredIf(required bool) question { q.optional = !required; return q }

func (q question) oneOf(choices ...string) question {
	q.label, q.choices = q.label+" ("+strings.Join(choices, ", ")+")", choices
	return q
}

// accept stores an answer, unless it is not valid.
func (q question) accept(answer string) error {
	if q.choices != nil {
		if answer = strings.ToLower(answer); !slices.Contains(q.choices, answer) {
			return fmt.Errorf("must be one of %s.%s", strings.Join(q.choices, ", "), suggest.Hint(answer, q.choices))
		}
	}
	if strings.ContainsAny(answer, "\r\n") {
		return errors.New("must be one line")
	}
	q.set(answer)
	return nil
}

func (c *initCommand) kind() carrierkind.Kind {
	kind, _ := carrierkind.Named(c.Account.Kind)
	return kind
}

// answerer obtains the answers to some questions, in order.
type answerer func(...question) error

// section is a group of questions whose answers are checked together. Later questions depend on earlier answers.
type section struct {
	ask func(answerer) error

	// check changes nothing. It returns a wrongAnswerError if other answers in this section could help.
	check func(*command.Process) error
}

func (c *initCommand) sections(getenv func(string) string) []section {
	return []section{
		{func(ask answerer) error {
			return ask(field("Database URL (postgres://USER:PASSWORD@HOST/NAME)", "--database-url", &c.DatabaseURL).secret())
		}, c.checkDatabase},
		{func(ask answerer) error {
			return ask(field("Carrier", "--carrier", &c.Account.Kind).oneOf(carrierkind.Names()...))
		}, c.warnIfExperimental},
		{func(ask answerer) error { return ask(c.accountQuestions(getenv)...) }, c.checkAccount},
		{c.askSender, c.checkSender},
	}
}

// warnIfExperimental runs before the credentials are asked for, because the user must create them for the right API version.
func (c *initCommand) warnIfExperimental(p *command.Process) error {
	if c.Account.Kind == "easyship" {
		fmt.Fprintln(p.Stderr, "Easyship's adapter is experimental: it uses the older API version 2023-01, for which no specification "+
			"and only two recorded responses were available. Create your API connection for version 2023-01.")
	}
	return nil
}

func (c *initCommand) askSender(ask answerer) error {
	s := &c.Sender
	if err := ask(
		field("Sender's country", "--sender-country", &s.Country).or("US"),
		field("Company", "--sender-company", &s.Company).or("")); err != nil {
		return err
	}
	s.Country = strings.ToUpper(s.Country)
	northAmerica := s.Country == "US" || s.Country == "CA"
	if err := ask(
		field("Name of a person or department", "--sender-name", &s.Name).requiredIf(s.Company == ""),
		field("Street and number", "--sender-street", &s.Street),
		field("Suite or unit", "--sender-street2", &s.Street2).or(""),
		field("City", "--sender-city", &s.City),
		field("State or province", "--sender-state", &s.State).requiredIf(northAmerica),
		field("Postal code", "--sender-postal-code", &s.PostalCode).requiredIf(northAmerica),
		field("Phone", "--sender-phone", &s.Phone).requiredIf(c.Account.Kind == "easyship" || c.Account.Kind == "fedex"),
		field("Email", "--sender-email", &s.Email).requiredIf(c.Account.Kind == "easyship")); err != nil || s.Country == "US" {
		return err
	}
	return ask(field("Currency that the account is billed in", "--currency", &c.Account.Currency))
}

func (c *initCommand) accountQuestions(getenv func(string) string) []question {
	kind, a := c.kind(), &c.Account
	if a.Kind == carrierkind.Simulator || a.Kind == "" {
		return nil
	}
	c.secret = cmp.Or(c.secret, getenv(kind.Secret.Name))
	if a.Sandbox {
		c.sandboxAnswer = "yes"
	}
	questions := []question{
		question{
			label: "Use the sandbox, whose labels are free and cannot be shipped?", source: "--sandbox",
			get: func() string { return c.sandboxAnswer },
			set: func(s string) { c.sandboxAnswer, a.Sandbox = s, s == "yes" },
		}.oneOf("yes", "no"),
		field(kind.Title+" "+kind.Secret.Label, "the variable "+kind.Secret.Name, &c.secret).secret(),
	}
	if kind.URL == "" {
		questions = append(questions, field(kind.Title+" URL", "--base-url", &a.BaseURL))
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
type wrongAnswerError struct{ error }

// takeFlags fills in the defaults, and lists every required value that is missing.
func (c *initCommand) takeFlags(getenv func(string) string) error {
	c.sandboxAnswer = "no" // The flag --sandbox overrides this.
	var missing []string
	take := func(questions ...question) error {
		for _, q := range questions {
			if value := cmp.Or(strings.TrimSpace(q.get()), q.fallback); value != "" {
				if err := q.accept(value); err != nil {
					return fmt.Errorf("%s %w", q.source, err)
				}
			} else if !q.optional {
				missing = append(missing, fmt.Sprintf("  %s: %s", q.source, q.label))
			}
		}
		return nil
	}
	for _, s := range c.sections(getenv) {
		if err := s.ask(take); err != nil {
			return err
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("these values are missing. Supply them, or run init on a terminal to be asked:\n%s", strings.Join(missing, "\n"))
	}
	return nil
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
		// A signal cannot interrupt a read from the terminal.
		return loop.Await(p.Ctx, func() (string, error) {
			if hidden {
				return screen.ReadPassword(prompt)
			}
			screen.SetPrompt(prompt)
			return screen.ReadLine()
		})
	})
}

// askUntilValid asks the questions that have no answer, one section at a time. After a mistake it asks all the
// questions of that section, and offers the earlier answers.
func (c *initCommand) askUntilValid(p *command.Process, readLine func(prompt string, hidden bool) (string, error)) error {
	for _, s := range c.sections(p.Getenv) {
		for again := false; ; again = true {
			err := s.ask(func(questions ...question) (err error) {
				for _, q := range questions {
					if err == nil && (again || q.get() == "" || q.accept(q.get()) != nil) {
						err = q.ask(p.Stdout, readLine)
					}
				}
				return err
			})
			if err != nil || p.Ctx.Err() != nil {
				return errors.New("cancelled; nothing was changed")
			}
			if err = s.check(p); err == nil {
				break
			} else if _, wrong := errors.AsType[wrongAnswerError](err); !wrong {
				return err
			}
			fmt.Fprintf(p.Stdout, "\nThat did not work: %v\nPress Enter to keep an answer, type - to clear it, or press Ctrl-C to stop.\n\n", err)
		}
	}
	return nil
}

// expand returns the only choice that starts with typed, such as "yes" for "y". Otherwise it returns typed.
func (q question) expand(typed string) string {
	matches := slices.DeleteFunc(slices.Clone(q.choices), func(choice string) bool { return !strings.HasPrefix(choice, strings.ToLower(typed)) })
	if len(matches) == 1 {
		return matches[0]
	}
	return typed
}

// ask repeats the question until it has a valid answer or needs none.
func (q question) ask(out io.Writer, readLine func(prompt string, hidden bool) (string, error)) error {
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
		answer := cmp.Or(q.expand(strings.TrimSpace(line)), current)
		if answer == "-" {
			answer = q.fallback
		}
		if answer == "" && !q.optional {
			continue
		}
		if err = q.accept(answer); err == nil {
			return nil
		}
		fmt.Fprintln(out, "The answer", err)
	}
}
