package logical

// NumKinds is the number of kinds.
const NumKinds = numKinds
