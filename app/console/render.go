package console

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"embed"
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync"
	"time"

	"waybill/internal/command"
	"waybill/internal/connlimit"
)

//go:embed templates static
var assets embed.FS

// data is the input of a page's template.
type data map[string]any

// With returns a copy with one more value, for a template that also needs the page's.
func (d data) With(name string, value any) data {
	d = maps.Clone(d)
	d[name] = value
	return d
}

// parsePages combines each page with the shared layout and partials, when the page is first shown.
func parsePages(funcs template.FuncMap) map[string]func() *template.Template {
	shared := template.Must(template.New("").Option("missingkey=error").Funcs(funcs).ParseFS(assets, "templates/shared/*"))
	files, _ := fs.Glob(assets, "templates/*.html") // The pattern is valid.
	pages := make(map[string]func() *template.Template)
	for _, file := range files {
		pages[strings.TrimSuffix(path.Base(file), ".html")] = sync.OnceValue(func() *template.Template {
			return template.Must(template.Must(shared.Clone()).ParseFS(assets, file))
		})
	}
	return pages
}

// sections gives the menu entry of the pages that have none of their own.
var sections = map[string]string{"uploads": "invoices", "payments": "invoices", "prepaid": "invoices", "labels": "orders"}

func (c *Console) render(r *request, page, title string, d data) error {
	section, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, root+"/"), "/")
	section = cmp.Or(sections[section], section)
	if _, ok := d["Search"]; !ok {
		d["Search"] = ""
	}
	maps.Copy(d, data{
		"Title": title, "Section": section, "URL": r.URL, "Form": r.Form, "Alert": r.alert,
		"User": r.user, "Role": r.role, "Operator": r.role.has(operator), "Finance": r.role.has(finance), "Admin": r.role.has(admin),
		"Viewer": r.role.has(viewer), "Support": r.role.has(support),
		"CSRF": derive("csrf", r.token), "Nonce": rand.Text(), "Carriers": c.accountIDs(),
		"Today": r.today(), "Zone": r.now.Location().String(), "HelpTopic": helpTopics[section], "Release": command.Version,
	})
	var body bytes.Buffer
	if err := c.pages[page]().ExecuteTemplate(&body, "layout.html", d); err != nil {
		return err
	}
	if r.user.Notice != "" {
		_ = c.Sessions.SetNotice(connlimit.Without(r.Context()), r.token, "") // At worst, it is shown again.
	}
	r.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	r.w.WriteHeader(cmp.Or(r.status, http.StatusOK))
	_, _ = body.WriteTo(r.w) // The browser may have gone.
	return nil
}

func serveStatic(r *request) error {
	name := r.PathValue("file")
	content, err := assets.ReadFile("static/" + name)
	if err != nil {
		return errNotFound
	}
	r.w.Header().Set("Cache-Control", "no-cache")
	r.w.Header().Set("ETag", fmt.Sprintf(`"%x"`, sha256.Sum256(content)))
	http.ServeContent(r.w, r.Request, name, time.Time{}, bytes.NewReader(content))
	return nil
}

// withParam returns a link to the first page of u's list with one parameter changed.
func withParam(u *url.URL, name, value string) string {
	query := u.Query()
	query.Del("cursor")
	query.Set(name, value)
	return u.EscapedPath() + "?" + query.Encode()
}

// copyable is a value that is shown with a copy button. Name tells a screen reader what the button copies.
type copyable struct{ Name, Value string }

// option is an entry of a menu, a select element or a row of tabs.
type option struct {
	Value, Label string
	Selected     bool
}

// options makes options from "value=Label" pairs. A value alone is its own label.
func options(selected string, pairs ...string) []option {
	all := make([]option, len(pairs))
	for i, pair := range pairs {
		value, label, _ := strings.Cut(pair, "=")
		all[i] = option{value, cmp.Or(label, value), value == selected}
	}
	return all
}
