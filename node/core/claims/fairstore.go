package claims

import "container/list"

// visitors is the account of everybody who is not signed in.
const visitors = ""

// fairStore is a map of limited size whose items belong to accounts. Visitors have a budget of their own, and all
// other accounts share a second one. When that budget is exceeded, the account that uses most of it loses its oldest
// item, so a busy user cannot push out the items of others.
type fairStore[V any] struct {
	userBudget, visitorBudget int

	items    map[string]*list.Element // of *fairItem[V]
	accounts map[string]*account
	used     int // by all accounts, including visitors
}

type fairItem[V any] struct {
	key, account string
	value        V
	cost         int
}

type account struct {
	items list.List // oldest first
	used  int
}

func newFairStore[V any](userBudget, visitorBudget int) *fairStore[V] {
	return &fairStore[V]{
		userBudget: userBudget, visitorBudget: visitorBudget,
		items: map[string]*list.Element{}, accounts: map[string]*account{visitors: {}},
	}
}

func (s *fairStore[V]) get(key string) (value V, found bool) {
	element, found := s.items[key]
	if found {
		value = element.Value.(*fairItem[V]).value
	}
	return value, found
}

func (s *fairStore[V]) put(accountName, key string, value V, cost int) {
	s.remove(key)
	a := s.accounts[accountName]
	if a == nil {
		a = new(account)
		s.accounts[accountName] = a
	}
	s.items[key] = a.items.PushBack(&fairItem[V]{key, accountName, value, cost})
	a.used += cost
	s.used += cost

	anonymous := s.accounts[visitors]
	for anonymous.used > s.visitorBudget {
		s.removeOldest(anonymous)
	}
	for s.used-anonymous.used > s.userBudget {
		s.removeOldest(s.largestUser())
	}
}

func (s *fairStore[V]) largestUser() *account {
	largest := new(account)
	for name, a := range s.accounts {
		if name != visitors && a.used > largest.used {
			largest = a
		}
	}
	return largest
}

func (s *fairStore[V]) removeOldest(a *account) { s.remove(a.items.Front().Value.(*fairItem[V]).key) }

func (s *fairStore[V]) remove(key string) {
	element, found := s.items[key]
	if !found {
		return
	}
	item := element.Value.(*fairItem[V])
	a := s.accounts[item.account]
	a.items.Remove(element)
	a.used -= item.cost
	s.used -= item.cost
	delete(s.items, key)
	if a.items.Len() == 0 && item.account != visitors {
		delete(s.accounts, item.account)
	}
}
