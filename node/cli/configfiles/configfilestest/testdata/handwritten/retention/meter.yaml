dataType: EVENT
source: meter-1
maximumAge: 500
