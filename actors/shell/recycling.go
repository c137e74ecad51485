package shell

// On a busy node, a sleeping device is loaded for one datagram and unloaded when that is answered. Allocating its
// objects each time costs more than decoding its payload, because fresh memory is not in the processor's cache. They
// are therefore used again for the next device.
//
// Only the memory of a cell that has had no actor and no events other than datagrams is reused. Nothing outside the
// loop can refer to such a cell: it has no PID, and has not been passed to any caller's function.

// Recyclable is a Cell whose memory can be used again.
type Recyclable interface {
	// Recycle is called after Left, when all effects of the cell have been carried out. Nothing uses the cell afterwards.
	Recycle()
}

// retiredCell is a cell that has been unloaded, but whose last effects may still be waiting for the next flush.
type retiredCell struct {
	cell  *cell
	state Recyclable
}

// maxSpareCells limits the cells that are kept for the next use.
const maxSpareCells = 1024

func (l *loop) newCell() *cell {
	last := len(l.spareCells) - 1
	if last < 0 {
		return new(cell)
	}
	c := l.spareCells[last]
	l.spareCells = l.spareCells[:last]
	return c
}

// retire notes that the memory of a cell may be reused. The cell is about to be unloaded, and has nothing in flight.
func (l *loop) retire(c *cell) {
	state, isRecyclable := c.state.(Recyclable)
	if isRecyclable && c.invoker == nil && !c.hadOtherEvents {
		l.retired = append(l.retired, retiredCell{c, state})
	}
}

// recycleRetired must be called only when no released group is waiting, because such a group refers to its cell.
func (l *loop) recycleRetired() {
	for _, r := range l.retired {
		r.state.Recycle()
		if len(l.spareCells) < maxSpareCells {
			*r.cell = cell{}
			l.spareCells = append(l.spareCells, r.cell)
		}
	}
	clear(l.retired)
	l.retired = l.retired[:0]
}
