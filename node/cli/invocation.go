package cli

// invocation is one run of a command: its process, its parsed command line and its connection to a
// node. Files of the first release know it as people; all others use this name.
type invocation = people
