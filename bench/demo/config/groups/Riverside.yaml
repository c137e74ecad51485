path: Riverside
