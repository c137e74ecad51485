path: 'Süd/Block A\/B'
