package api

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"waybill/app/apidocs"
	"waybill/app/grpcapi"
	"waybill/app/httpapi"
	"waybill/internal/command"
	"waybill/internal/service"
)

// public is a server for callers.
type public struct {
	*http.Server

	addr, setting, logField string
}

// listen serves all listeners until the process is asked to stop or one of them fails.
func (c serveCommand) listen(
	p *command.Process, admin *service.Admin, cfg httpapi.Config, mountConsole func(*http.Server) (stop func(), err error),
) error {
	main, adminRoutes := httpapi.NewServers(cfg)
	main.Handler = apidocs.Mount(apidocs.Config{Console: c.Console.Enabled}, main.Handler)
	servers := []public{{main, c.APIAddr, "WAYBILL_API_ADDR", "api_addr"}}
	if c.GRPCAddr != "" {
		servers = append(servers, public{grpcapi.NewServer(cfg.Core), c.GRPCAddr, "WAYBILL_GRPC_ADDR", "grpc_addr"})
	}
	listeners, addrs := make([]net.Listener, len(servers)), make([]zap.Field, len(servers))
	for i, s := range servers {
		listener, err := c.open(p.Ctx, s)
		if err != nil {
			return err
		}
		defer listener.Close() //nolint:errcheck // The server has usually closed it.
		listeners[i], addrs[i] = listener, zap.Stringer(s.logField, listener.Addr())
	}
	stopConsole, err := mountConsole(main)
	if err != nil {
		return err
	}
	defer stopConsole()
	failed := make(chan error, len(servers))
	for i, s := range servers {
		go func() { failed <- s.Serve(listeners[i]) }()
	}
	admin.Handle(adminRoutes.Handler)
	cfg.Logger.Info("listening", slices.Insert(addrs, 1, zap.Stringer("admin_addr", admin.Addr))...)
	select {
	case err = <-failed:
		err = fmt.Errorf("serving: %w", err)
	case err = <-admin.Failed:
		err = fmt.Errorf("serving the admin listener: %w", err)
	case <-p.Ctx.Done():
		cfg.Logger.Info("stopping")
	}
	cfg.Ready.Stop()
	var stopping errgroup.Group
	for _, s := range servers {
		stopping.Go(func() error { return shutdown(p, s.Server) })
	}
	return errors.Join(err, stopping.Wait())
}

// open returns a server's listener, with TLS if a certificate is configured.
func (c serveCommand) open(ctx context.Context, s public) (net.Listener, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", s.addr)
	if err != nil {
		return nil, fmt.Errorf("listening on %s: %w", s.setting, err)
	}
	if c.tlsConfig == nil {
		return listener, nil
	}
	config := c.tlsConfig.Clone()
	if s.Protocols != nil && s.Protocols.HTTP2() {
		config.NextProtos = append([]string{"h2"}, config.NextProtos...)
	}
	return tls.NewListener(listener, config), nil
}

// shutdown lets requests end: those that wait are woken by the end of p.Ctx, the rest are short.
func shutdown(p *command.Process, main *http.Server) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(p.Ctx), stopTimeout)
	defer cancel()
	if err := main.Shutdown(ctx); err != nil {
		return errors.Join(fmt.Errorf("ending the last requests: %w", err), main.Close())
	}
	return nil
}
