package day

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"sync"
	"time"

	"waybill/internal/loop"
)

// mirror is a copy of the callers' labels that is built only by polling, as the API guide describes.
type mirror struct {
	*warehouse
	labels map[any]map[string]any
	latest map[string]time.Time // by caller
}

// overlap is less than the guide's minute, which would cover a whole short day.
const overlap = 20 * time.Second

func (m *mirror) follow(ctx context.Context) {
	for loop.Sleep(ctx, overlap/2) == nil {
		_ = m.poll(ctx) // The next poll continues where this one has stopped.
	}
}

func (m *mirror) poll(ctx context.Context) error {
	for caller := range m.keys {
		from := m.latest[caller].Add(-overlap)
		if from.Unix() < 0 {
			from = time.Unix(0, 0)
		}
		if err := m.each(ctx, caller, url.Values{"changed_from": {from.Format(time.RFC3339Nano)}}, func(label map[string]any) (err error) {
			m.latest[caller], err = time.Parse(time.RFC3339, fmt.Sprint(label["changed_at"]))
			delete(label, "changed_at")
			m.labels[label["label_id"]] = label
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// each visits the labels of a list, without the values that do not count as changes.
func (m *mirror) each(ctx context.Context, caller string, query url.Values, visit func(map[string]any) error) error {
	query.Set("limit", "500")
	for more := caller != operator; more; {
		var p struct {
			Labels []map[string]any `json:"labels"`
			Next   string           `json:"next_cursor"`
		}
		if err := m.call(ctx, caller, http.MethodGet, "/v1/labels?"+query.Encode(), nil).decode(&p); err != nil {
			return err
		}
		for _, label := range p.Labels {
			scan, _ := label["scan"].(map[string]any)
			label["scan"], label["manifest_id"] = scan["state"] == "scanned", nil
			if err := visit(label); err != nil {
				return err
			}
		}
		query.Set("cursor", p.Next)
		more = p.Next != ""
	}
	return nil
}

// differences polls once more, and compares the mirror with the complete lists.
func (m *mirror) differences(ctx context.Context) (found []string, err error) {
	err = m.poll(ctx)
	for caller := range m.keys {
		if err != nil {
			break
		}
		err = m.each(ctx, caller, url.Values{}, func(label map[string]any) error {
			if mirrored := m.labels[label["label_id"]]; !reflect.DeepEqual(label, mirrored) {
				found = append(found, fmt.Sprintf("want %v, mirrored %v", label, mirrored))
			}
			return nil
		})
	}
	return found, err
}

// whileMirroring runs the day and the night beside a mirror, and returns the number of labels that it has.
func (w *warehouse) whileMirroring(ctx context.Context) (int, error) {
	m := &mirror{warehouse: w, labels: map[any]map[string]any{}, latest: map[string]time.Time{}}
	following, stop := context.WithCancel(ctx)
	var follower sync.WaitGroup
	follower.Go(func() { m.follow(following) })
	err := w.work(ctx)
	if err == nil {
		err = w.night(ctx)
	}
	stop()
	if follower.Wait(); err != nil {
		return 0, err
	}
	var found []string
	equal, err := poll(ctx, time.Second, overlap, func() (_ bool, err error) { // Tracking may still change a label between two lists.
		found, err = m.differences(ctx)
		return len(found) == 0, err
	})
	if err == nil && !equal {
		err = fmt.Errorf("the mirror differs in %d labels, such as: %s", len(found), found[0])
	}
	return len(m.labels), err
}
