path: Old Town
