import { render } from 'preact';

render(<h1>Payments</h1>, document.getElementById('app')!);
