# Keeps readings for more than two years, instead of the default of 400 days.
dataType: MEASUREMENT
maximumAge: 800
