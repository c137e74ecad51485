path: Orchards
