package command

import (
	"fmt"
	"reflect"
	"time"

	"github.com/alecthomas/kong"

	"waybill/internal/duration"
)

// DurationMapper makes a parser read every time.Duration with [duration.Parse]. [Run] already uses it.
func DurationMapper() kong.Option {
	return kong.TypeMapper(reflect.TypeFor[time.Duration](), kong.MapperFunc(decodeDuration))
}

func decodeDuration(ctx *kong.DecodeContext, target reflect.Value) error {
	token, err := ctx.Scan.PopValue("duration")
	if err != nil {
		return err
	}
	d, err := duration.Parse(token.String())
	if err != nil {
		return fmt.Errorf("%q %w", token.String(), err)
	}
	target.SetInt(int64(d))
	return nil
}
