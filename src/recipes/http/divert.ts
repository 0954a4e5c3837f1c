/** Returns the object that is to take an access, or undefined to leave it to the original. */
type TargetOf = (access: 'use' | 'assign', name: string) => object | undefined;

/** Lets another object stand in for some properties and methods of an object, whose identity stays the same. */
export function divert(object: object, names: readonly string[], targetOf: TargetOf): void {
  for (const name of names) {
    const original = descriptorOf(object, name);
    if (original === undefined) continue;
    const get = () => {
      const { value } = original;
      if (typeof value === 'function') return (...args: unknown[]) => invoke(value, args);
      const target = targetOf('use', name);
      const found = target === undefined ? (original.get?.call(object) ?? value) : Reflect.get(target, name);
      // A method that is diverted a second time comes from a getter.
      return typeof found === 'function' ? (...args: unknown[]) => invoke(found, args) : found;
    };
    const invoke = (method: () => unknown, args: unknown[]) => {
      const target = targetOf('use', name) ?? object;
      const result = Reflect.apply(target === object ? method : Reflect.get(target, name), target, args);
      return result === target ? object : result;
    };
    const set = (value: unknown) => {
      // A wrapper around a method belongs on the original, because it calls the method that it has replaced.
      const target = typeof value === 'function' ? undefined : targetOf('assign', name);
      if (target !== undefined) Reflect.set(target, name, value);
      else if (original.set === undefined) original.value = value;
      else original.set.call(object, value);
    };
    Object.defineProperty(object, name, { configurable: true, get, set });
  }
}

function descriptorOf(object: object | null, name: string): PropertyDescriptor | undefined {
  if (object === null) return undefined;
  return Object.getOwnPropertyDescriptor(object, name) ?? descriptorOf(Object.getPrototypeOf(object), name);
}
