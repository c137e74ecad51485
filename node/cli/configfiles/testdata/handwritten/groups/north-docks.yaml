path: North/Docks
