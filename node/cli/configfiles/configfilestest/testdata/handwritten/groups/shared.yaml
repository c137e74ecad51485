path: East/Docks
sameAs: North/Docks
