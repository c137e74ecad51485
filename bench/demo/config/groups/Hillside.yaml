path: Hillside
