dataType: measurement
maximumAge: 800
