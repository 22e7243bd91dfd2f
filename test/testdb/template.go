package testdb

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/migrations"
)

// templateLock is the advisory lock of whoever makes the template: packages' tests run as processes of their own,
// side by side.
const templateLock = 5_120_984_406_631

// migrated returns the name of the server's migrated template, making it if need be. The name
// holds the fingerprint of the migrations, so one made by other migrations is never used.
func (s *testServer) migrated(ctx context.Context) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.template != "" {
		return s.template, nil
	}
	fingerprint, err := migrations.Fingerprint()
	if err != nil {
		return "", err
	}
	name := "waybill_template_" + fingerprint
	if err := ensureTemplate(ctx, s.url, name); err != nil {
		return "", err
	}
	s.template = name
	return name, nil
}

func ensureTemplate(ctx context.Context, server, name string) error {
	conn, err := pgx.Connect(ctx, server)
	if err != nil {
		return fmt.Errorf("connecting to the test server: %w", err)
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }() // and the lock ends with it
	if _, err := conn.Exec(ctx, `SELECT pg_advisory_lock($1)`, int64(templateLock)); err != nil {
		return fmt.Errorf("waiting for the template database: %w", err)
	}
	// Marked as a template only once it is complete: what a killed run left is made anew.
	var complete bool
	err = conn.QueryRow(ctx, `
		SELECT EXISTS (SELECT FROM pg_database WHERE datname = $1 AND datistemplate)`,
		name).Scan(&complete)
	if err != nil {
		return fmt.Errorf("looking for the template database: %w", err)
	}
	if complete {
		return nil
	}
	return makeTemplate(ctx, conn, server, name)
}

func makeTemplate(ctx context.Context, conn *pgx.Conn, server, name string) error {
	databaseURL, err := replaceDatabase(server, name)
	if err != nil {
		return err
	}
	for _, sql := range []string{
		`DROP DATABASE IF EXISTS ` + quote(name) + ` WITH (FORCE)`,
		`CREATE DATABASE ` + quote(name) + ` TEMPLATE template0`,
	} {
		if _, err := conn.Exec(ctx, sql); err != nil {
			return fmt.Errorf("making the template database: %w", err)
		}
	}
	if err := migrations.Migrate(ctx, databaseURL); err != nil {
		return fmt.Errorf("migrating the template database: %w", err)
	}
	if err := setInstallation(ctx, databaseURL); err != nil {
		return fmt.Errorf("naming the template database: %w", err)
	}
	// Nobody may connect any more: a template in use cannot be copied.
	_, err = conn.Exec(ctx, `ALTER DATABASE `+quote(name)+` ALLOW_CONNECTIONS false IS_TEMPLATE true`)
	if err != nil {
		return fmt.Errorf("closing the template database: %w", err)
	}
	return nil
}

// Installation is the name of every migrated test database, so that a test can state its references and carrier keys.
const Installation = "T0T0T0"

// nameInstallation also makes the name old enough for a test to recover from a backup of any age.
const nameInstallation = `UPDATE installation SET name = '` + Installation + `', named_at = '-infinity', adopted = false`

func setInstallation(ctx context.Context, databaseURL string) error {
	conn, err := pgx.Connect(ctx, databaseURL)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()
	_, err = conn.Exec(ctx, nameInstallation)
	return err
}
