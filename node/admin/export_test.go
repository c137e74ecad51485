package admin

// Hear is told of each parameter that a handler asks for, until stop is called.
func Hear(f func(name string)) (stop func()) {
	heard = f
	return func() { heard = func(string) {} }
}
