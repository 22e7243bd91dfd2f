// Command waybill combines all of Waybill's programs in one binary.
package main

import "waybill/app/cli/root"

func main() { root.Main() }
