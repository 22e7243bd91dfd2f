package carrier

import "slices"

// ServiceList is an immutable list of service codes. Unlike a slice, it leaves a configuration
// comparable. The zero value is empty.
type ServiceList struct{ codes *[]string }

// NewServiceList returns a list of the codes.
func NewServiceList(codes ...string) ServiceList {
	if len(codes) == 0 {
		return ServiceList{}
	}
	return ServiceList{new(slices.Clone(codes))}
}

// Codes returns a copy of the list.
func (l ServiceList) Codes() []string {
	if l.codes == nil {
		return nil
	}
	return slices.Clone(*l.codes)
}
