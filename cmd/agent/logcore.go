package main

import (
	"os"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/buffer"
	"go.uber.org/zap/zapcore"

	"github.com/quorate/quorate/cmd/internal/logqueue"
	"github.com/quorate/quorate/internal/logging"
)

// An error message is logged at most errorBurst times in errorPeriod.
const (
	errorBurst  = 5
	errorPeriod = 10 * time.Second
)

// logOutput is standard error behind a queue, so that a blocked log delays neither heartbeats nor the guardian.
var logOutput = logqueue.New(logqueue.WithPriorities(os.Stderr))

// logCore writes JSON lines and limits repeated errors.
func logCore(out zapcore.WriteSyncer, level zapcore.Level) zapcore.Core {
	config := zap.NewProductionEncoderConfig()
	config.EncodeTime = zapcore.RFC3339NanoTimeEncoder
	encoder := warningEncoder{zapcore.NewJSONEncoder(config)}
	belowError := zap.LevelEnablerFunc(func(l zapcore.Level) bool { return l >= level && l < zapcore.ErrorLevel })
	return zapcore.NewTee(
		zapcore.NewCore(encoder, out, belowError),
		zapcore.NewSamplerWithOptions(zapcore.NewCore(encoder, out, max(level, zapcore.ErrorLevel)), errorPeriod, errorBurst, 0),
	)
}

// warningEncoder gives the lines that logging.WarningKey marks the level warn.
type warningEncoder struct{ zapcore.Encoder }

func (e warningEncoder) Clone() zapcore.Encoder { return warningEncoder{e.Encoder.Clone()} }

func (e warningEncoder) EncodeEntry(entry zapcore.Entry, fields []zapcore.Field) (*buffer.Buffer, error) {
	if last := len(fields) - 1; last >= 0 && fields[last].Key == logging.WarningKey && fields[last].Type == zapcore.BoolType {
		if fields[last].Integer != 0 {
			entry.Level = zapcore.WarnLevel
		}
		fields = fields[:last]
	}
	return e.Encoder.EncodeEntry(entry, fields)
}
