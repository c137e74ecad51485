path: Docks
