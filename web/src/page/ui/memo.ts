import { Component, type ComponentChildren, type ComponentType, createElement, type FunctionComponent } from 'preact';

/** Wraps a component so that it re-renders only when its props change. Used for list rows. */
export function memo<Props extends object>(Wrapped: FunctionComponent<Props>): ComponentType<Props> {
  return class Memo extends Component<Props> {
    override shouldComponentUpdate(next: Props): boolean {
      const keys = Object.keys(next) as (keyof Props)[];
      return keys.some(key => next[key] !== (this.props as Props)[key]);
    }
    override render(): ComponentChildren {
      return createElement(Wrapped, this.props as Props);
    }
  };
}
