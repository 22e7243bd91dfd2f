# The linters by name, rather than all of them; each setting says why. `make lint` runs them.
version: "2"

run:
  timeout: 10m
  build-tags: [compat, drills, ha, helm, install, integration, kcat, objects]

formatters:
  enable:
    - gci
    - gofumpt
  settings:
    gci:
      sections: [standard, default, prefix(waybill)]
    gofumpt:
      module-path: waybill

linters:
  default: none
  enable:
    - asasalint
    - bidichk
    - bodyclose
    - depguard
    - durationcheck
    - errcheck
    - errorlint
    - exhaustive
    - forbidigo
    - godot
    - gosec
    - govet
    - ineffassign
    - makezero
    - misspell
    - musttag
    - nilerr
    - nilnesserr
    - noctx
    - nolintlint
    - paralleltest
    - reassign
    - recvcheck
    - revive
    - rowserrcheck
    - sqlclosecheck
    - staticcheck
    - testifylint
    - unconvert
    - unparam
    - unused
    - wastedassign

  settings:
    errcheck:
      # Printing to a terminal, a buffer or a page cannot fail in a way that anybody could act on.
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        # A body that was read has nothing more to say.
        - (io.ReadCloser).Close
        - (io.Closer).Close

    exhaustive:
      # A switch that has a default has said what it does with the rest.
      default-signifies-exhaustive: true

    forbidigo:
      # Look at types, so that an import under another name does not get by.
      analyze-types: true
      forbid:
        - pattern: ^time\.(Now|Since|Until)$
          pkg: ^time$
          msg: the clock is a parameter (now func() time.Time), so that tests can turn it
        - pattern: ^time\.Sleep$
          pkg: ^time$
          msg: wait for what you wait for (a channel, a timer and the context), not for a time
        - pattern: ^context\.(Background|TODO)$
          pkg: ^context$
          msg: take the caller's context; what must outlive it uses context.WithoutCancel
        - pattern: \.NewGauge(Vec)?$
          pkg: ^github.com/prometheus/
          msg: use monitor.NewGauge, which stops exporting a value that is no longer refreshed
        - pattern: ^fmt\.Print(f|ln)?$
          pkg: ^fmt$
          msg: standard output belongs to the command; take an io.Writer or a logger

    gosec:
      # errcheck asks for every error, and its list above says which of them nobody could act on.
      excludes: [G104]

    nolintlint:
      require-explanation: true
      require-specific: true

    revive:
      rules:
        - name: package-comments
        - name: exported

    staticcheck:
      checks: [all, -ST1000] # revive asks for package comments

    testifylint:
      # JSON is compared byte by byte where the bytes are the promise.
      disable: [encoded-compare]
      enable-all: true

    # The import rules between packages are in test/imports.
    depguard:
      rules:
        require:
          list-mode: lax
          deny:
            - {pkg: github.com/stretchr/testify/assert, desc: "use require: a test that goes on after a failure tells nonsense"}
            - {pkg: github.com/stretchr/testify/mock, desc: "use a fake: it can keep the promises of what it stands for"}

  exclusions:
    rules:
      # A command's main is where clocks, contexts and standard output come from, and so is a test.
      - path: (^|/)(cmd|app/cli|internal/command)/|(^|/)client/example/|_test\.go$
        linters: [forbidigo]
        text: time\.(Now|Since|Until)|context\.(Background|TODO)|fmt\.Print
      # A load measures by the clock, and so does the benchmark, which is a command.
      - path: (^|/)test/load/|(^|/)bench/
        linters: [forbidigo]
        text: time\.(Now|Since)|context\.Background|fmt\.Print
      # The benchmark's carrier simulates latency by sleeping for a random time.
      - path: (^|/)bench/carrier/
        linters: [forbidigo, gosec]
        text: "time\\.Sleep|G404:"
      # These run programs, read files and make folders for the person at the keyboard, with that
      # person's rights: what they are told, they may do. Nothing here comes from the network, and
      # none of them is in an image. Folders are for a database server that runs
      # under another user, so that user must be able to pass through them.
      - path: (^|/)(app/cli/dev|bench)/|(^|/)(internal/(daemon|pgcluster)|test/(patroni|pgrig|testdb)|tools)/|_test\.go$
        linters: [gosec]
        text: "G(204|301|302|304|306|702|703):"
      # The simulator serves no HTML and always sets a media type. It stands here because gosec finds it only in some
      # runs, and a directive beside the line is refused in the others.
      - path: (^|/)simulator/
        linters: [gosec]
        text: "G705:"
      # NewGCMWithRandomNonce generates the nonce and requires the argument to be nil.
      - path: (^|/)webhook/keyring\.go$
        linters: [gosec]
        text: "G407:"
      # Chance in tests is drawn from a seed so that a failure can be seen twice; their passwords open
      # nothing; an index out of range fails the test, as it should.
      - path: _test\.go$
        linters: [gosec]
        text: "G(101|115|404|602):"
