package report

var IsProved = isProved
