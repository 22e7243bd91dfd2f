package trackingno

// Each function is given a number that has its format's shape.

// weightedSum multiplies the characters by the weights, which repeat from the left. A letter has the value that
// UPS gives it: A is 2, B is 3, and so on, modulo 10.
func weightedSum(text string, weights ...int) (sum int) {
	for i, c := range []byte(text) {
		value := int(c - '0')
		if c >= 'A' {
			value = int(c-'A'+2) % 10
		}
		sum += value * weights[i%len(weights)]
	}
	return sum
}

func split(number string) (serial string, check int) {
	return number[:len(number)-1], int(number[len(number)-1] - '0')
}

// mod10 is GS1's check digit. The weights are 3 and 1, starting from the right.
func mod10(number string) bool {
	if len(number)%2 == 1 {
		number = "0" + number
	}
	return weightedSum(number, 3, 1)%10 == 0
}

func upsMod10(number string) bool {
	serial, check := split(number)
	return (weightedSum(serial, 1, 2)+check)%10 == 0
}

func fedexMod11(number string) bool {
	serial, check := split(number)
	return weightedSum(serial, 3, 1, 7)%11%10 == check
}

func s10(number string) bool {
	serial, check := split(number[2:11])
	remainder := weightedSum(serial, 8, 6, 4, 2, 3, 5, 9, 7) % 11
	if remainder == 0 {
		return check == 5
	}
	return (11-remainder)%10 == check
}
