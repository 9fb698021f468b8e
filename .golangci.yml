# The linter's rules. Each has its reason beside it; //nolint needs a linter's name and a reason.
version: "2"
run:
  timeout: 15m
linters:
  default: none
  enable:
  - bodyclose # a leaked body is a leaked connection
  - copyloopvar
  - cyclop # a function that branches more than this is two
  - depguard # the import rules; test/structure holds them for indirect imports too
  - durationcheck
  - errcheck
  - errorlint # errors are compared with errors.Is and errors.As, never by text
  - exhaustive # closed enums: a new value must be handled everywhere
  - forbidigo # no clocks in the pure ring
  - funlen # a function does one job
  - gocritic
  - govet
  - ineffassign
  - misspell
  - nilerr
  - noctx
  - nolintlint # an exception names its linter and says why
  - revive
  - staticcheck
  - unconvert
  - unparam
  - unused
  - usetesting
  settings:
    cyclop: {max-complexity: 16}
    misspell: {ignore-rules: [exportfs, mosquitto]} # names of programs
    staticcheck: {checks: [all, -QF1008, -ST1000]} # QF1008 asks to leave out the name of an embedded field, which readers want
    funlen: {lines: -1, statements: 50} # blank lines and comments are free
    exhaustive: {default-signifies-exhaustive: true}
    nolintlint: {require-explanation: true, require-specific: true}
    errcheck:
      exclude-functions:
      - (io.Closer).Close
      - (*os.File).Close
      - (net.Conn).Close
      - fmt.Fprintf(*)
      - fmt.Fprintln(*)
      - fmt.Fprint(*)
    gocritic:
      disabled-checks: [ifElseChain, singleCaseSwitch]
    revive:
      rules:
      - {name: exported, arguments: [disableStutteringCheck]}
      - {name: package-comments}
      - {name: context-as-argument, arguments: [{allowTypesBefore: "*testing.T,testing.TB"}]}
      - {name: error-naming}
      - {name: error-strings}
      - {name: receiver-naming}
      - {name: var-naming}
      - {name: unexported-return}
    depguard:
      rules:
        pure:
          list-mode: lax
          files: ["**/pkg/model/*.go", "**/pkg/membership/*.go", "**/pkg/quorum/*.go", "**/pkg/policy/*.go", "**/pkg/lifecycle/*.go", "**/pkg/fenceplan/*.go", "!$test"]
          deny:
          - {pkg: k8s.io, desc: "the pure ring knows no Kubernetes types"}
          - {pkg: sigs.k8s.io, desc: "the pure ring knows no Kubernetes types"}
          - {pkg: os$, desc: "the pure ring does no I/O"}
          - {pkg: net$, desc: "the pure ring does no I/O"}
          - {pkg: log, desc: "the pure ring explains, callers log"}
          - {pkg: math/rand, desc: "chance is an input"}
        controllers:
          list-mode: lax
          files: ["**/controllers/**/*.go", "!$test"]
          deny:
          - {pkg: github.com/quorate/quorate/pkg/reservation, desc: "only agents touch hardware"}
          - {pkg: github.com/quorate/quorate/pkg/resourcetype, desc: "only agents touch hardware"}
          - {pkg: github.com/quorate/quorate/pkg/heartbeat, desc: "only agents heartbeat"}
          - {pkg: github.com/quorate/quorate/pkg/nodeagent, desc: "controllers speak to agents through the API"}
    forbidigo:
      analyze-types: true
      forbid:
      - {pattern: '^time\.(Now|Since|Until|Sleep|After|Tick|NewTimer|NewTicker)$', msg: "time is an input of the pure ring"}
  exclusions:
    generated: lax
    rules:
    - path-except: 'pkg/(model|membership|quorum|policy|lifecycle|fenceplan|snapshot|status|validation|nodeagent/internal/(groups|journal))/'
      linters: [forbidigo]
    - path: '_test\.go$'
      linters: [funlen, cyclop, noctx, errcheck, unparam, gocritic, forbidigo, bodyclose]
    - path: '(^|/)test/'
      linters: [funlen, cyclop, noctx, unparam, errcheck]
    - path: 'hack/'
      linters: [revive]
formatters:
  enable: [gofmt]
