// Renders /v1/openapi.json with Scalar.
import { repairAccessibility } from './accessibility.js';

async function load(path) {
  const response = await fetch(path);
  if (!response.ok) throw new Error(`GET ${path} returned ${response.status}`);
  return response.json();
}

// Replaces the contract's tags with the groups in tasks.json, and returns a function that sorts a group's
// operations. The contract itself keeps its tags, because generated clients name their classes after them.
function groupByTask(contract, tasks) {
  const order = tasks.flatMap((task) => task.operations);
  const positions = new Map();
  contract.tags = tasks.map(({ name, description }) => ({ name, description }));
  for (const [path, item] of Object.entries({ ...contract.paths, ...contract.webhooks })) {
    for (const [method, operation] of Object.entries(item)) {
      operation.tags = tasks.filter((task) => task.operations.includes(operation.operationId)).map((task) => task.name);
      positions.set(`${method} ${path}`, order.indexOf(operation.operationId));
    }
  }
  const position = ({ method, path }) => positions.get(`${method.toLowerCase()} ${path}`);
  return (a, b) => position(a) - position(b);
}

const [contract, tasks] = await Promise.all([load('/v1/openapi.json'), load('/docs/assets/tasks.json')]);
const operationsSorter = groupByTask(contract, tasks);
// This anyOf only repeats the schema's rules for code generators. Scalar would show it as a menu of identical choices.
delete contract.components.schemas.OrderId.anyOf;
repairAccessibility();
document.getElementById('loading').remove();
window.Scalar.createApiReference('#reference', {
  content: contract,
  operationsSorter,
  generateOperationSlug: ({ operationId }) => operationId,
  modelsSectionLabel: 'Objects',
  orderSchemaPropertiesBy: 'preserve',
  maxVisibleRequestBodyProperties: 0,
  documentDownloadType: 'none', // The introduction links to the file, which has the original tags.
  forceDarkModeState: 'light',
  hideDarkModeToggle: true,
  authentication: { preferredSecurityScheme: 'bearer' },
  persistAuth: false,

  // These features use Scalar's own servers, which the Content-Security-Policy blocks.
  withDefaultFonts: false,
  telemetry: false,
  agent: { disabled: true },
  mcp: { disabled: true },
  showDeveloperTools: 'never',
  hideClientButton: true,
});
