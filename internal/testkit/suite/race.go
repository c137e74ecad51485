//go:build race

package suite

const hasRaceDetector = true
