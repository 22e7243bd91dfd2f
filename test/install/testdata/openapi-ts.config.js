// Without dates.offset, the generator's validators refuse every time that is not in UTC, although RFC 3339 allows it.
export default {
  input: './openapi.json',
  output: 'validators',
  plugins: [{ name: 'zod', dates: { offset: true } }],
};
