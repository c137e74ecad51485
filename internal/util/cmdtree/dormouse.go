package cmdtree

// These are the topics of the program dormouse, in the order in which its help lists them.
const (
	Devices Topic = iota
	Operations
	Access
	Cluster
	Program
)

// declarations holds the functions passed to Register. It is written only during package
// initialization.
var declarations []func(System) Command

// Register adds a command to the program dormouse. Call it from an init function. The function declare is called again
// for each command line that is run, so its local variables can hold the values of flags.
func Register(declare func(System) Command) { declarations = append(declarations, declare) }

// Run executes a registered command. See Tree.Run.
func Run(system System, name string, words []string) int {
	return registered(system).Run(system, name, words)
}

// registered returns the tree of the program dormouse.
func registered(system System) Tree {
	tree := Tree{
		Name:   "dormouse",
		Usage:  []Entry{{"dormouse [FLAGS]", "run a node of the LwM2M server"}, {"dormouse COMMAND ...", ""}},
		Hint:   "dormouse help COMMAND explains a command. dormouse flags lists the flags of a node.",
		Topics: []string{"Devices and their data", "Operations on devices", "Users and tenants", "Running a cluster", "This program"},
	}
	for _, declare := range declarations {
		tree.Commands = append(tree.Commands, declare(system))
	}
	return tree
}

// Find returns how many of the first words name a registered command and its verb, and the flags that it accepts. The
// count is 0 if the first word names no command.
func Find(words []string) (count int, flags *FlagSet) {
	cmd := registered(System{}).build(System{})
	for _, word := range words {
		child := findChild(cmd, word)
		if child == nil {
			break
		}
		cmd = child
		count++
	}
	flags = cmd.LocalFlags()
	flags.AddFlagSet(cmd.InheritedFlags())
	return count, flags
}
