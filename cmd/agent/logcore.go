package main

import (
	"os"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/quorate/quorate/cmd/internal/logqueue"
)

// An error message is logged at most errorBurst times in errorPeriod.
const (
	errorBurst  = 5
	errorPeriod = 10 * time.Second
)

// logOutput is standard error behind a queue, so that a blocked log delays neither heartbeats nor the guardian.
var logOutput = logqueue.New(os.Stderr)

// logCore writes JSON lines and limits repeated errors.
func logCore(out zapcore.WriteSyncer, level zapcore.Level) zapcore.Core {
	config := zap.NewProductionEncoderConfig()
	config.EncodeTime = zapcore.RFC3339NanoTimeEncoder
	encoder := zapcore.NewJSONEncoder(config)
	belowError := zap.LevelEnablerFunc(func(l zapcore.Level) bool { return l >= level && l < zapcore.ErrorLevel })
	return zapcore.NewTee(
		zapcore.NewCore(encoder, out, belowError),
		zapcore.NewSamplerWithOptions(zapcore.NewCore(encoder, out, max(level, zapcore.ErrorLevel)), errorPeriod, errorBurst, 0),
	)
}
