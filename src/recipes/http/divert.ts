type Name = string | symbol;

/** Returns the object that is to take an access, or undefined to leave it to the original. */
type TargetOf<Of> = (access: 'use' | 'assign', name: Of) => object | undefined;

interface Accessors {
  get(): unknown;
  set(value: unknown): void;
}

/** The accessors of the first diversion of each name. */
const FIRST = Symbol('stele.diverted');
type Diverted = object & { readonly [FIRST]?: Map<Name, Accessors> };
const shared = new Map<Name, PropertyDescriptor>();

/** Lets another object stand in for some properties and methods of an object, whose identity stays the same. */
export function divert<Of extends Name>(object: Diverted, names: readonly Of[], targetOf: TargetOf<Of>): void {
  const first = (Object.hasOwn(object, FIRST) && object[FIRST]) || new Map<Name, Accessors>();
  Object.defineProperty(object, FIRST, { value: first });
  for (const name of names) {
    const original = descriptorOf(object, name);
    if (original === undefined) continue;
    const accessors = accessorsOf(object, name, original, targetOf);
    if (first.has(name)) Object.defineProperty(object, name, { configurable: true, ...accessors });
    else {
      first.set(name, accessors);
      Object.defineProperty(object, name, sharedDescriptor(name));
    }
  }
}

/** Returns accessors that serve all objects. With accessors of its own, V8 would turn each object into a slow one. */
function sharedDescriptor(name: Name): PropertyDescriptor {
  const descriptor = shared.get(name) ?? {
    configurable: true,
    get(this: Diverted) {
      return this[FIRST]?.get(name)?.get();
    },
    set(this: Diverted, value: unknown) {
      this[FIRST]?.get(name)?.set(value);
    },
  };
  shared.set(name, descriptor);
  return descriptor;
}

function accessorsOf<Of extends Name>(
  object: object,
  name: Of,
  original: PropertyDescriptor,
  targetOf: TargetOf<Of>,
): Accessors {
  const invoke = (method: () => unknown, args: unknown[]) => {
    const target = targetOf('use', name) ?? object;
    const result = Reflect.apply(target === object ? method : Reflect.get(target, name), target, args);
    return result === target ? object : result;
  };
  return {
    get() {
      const { value } = original;
      if (typeof value === 'function') return (...args: unknown[]) => invoke(value, args);
      const target = targetOf('use', name);
      const found = target === undefined ? (original.get?.call(object) ?? value) : Reflect.get(target, name);
      // A method that is diverted a second time comes from a getter.
      return typeof found === 'function' ? (...args: unknown[]) => invoke(found, args) : found;
    },
    set(value) {
      // A wrapper around a method belongs on the original, because it calls the method that it has replaced.
      const target = typeof value === 'function' ? undefined : targetOf('assign', name);
      if (target !== undefined) Reflect.set(target, name, value);
      else if (original.set === undefined) original.value = value;
      else original.set.call(object, value);
    },
  };
}

function descriptorOf(object: object | null, name: Name): PropertyDescriptor | undefined {
  if (object === null) return undefined;
  return Object.getOwnPropertyDescriptor(object, name) ?? descriptorOf(Object.getPrototypeOf(object), name);
}
