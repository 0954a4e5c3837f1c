/** The part of Hono's `Context` that the middleware uses. */
export interface HonoContext {
  readonly req: {
    readonly raw: Request;
    readonly bodyCache: object;
    header(name: string): string | undefined;
    arrayBuffer(): Promise<ArrayBuffer>;
    formData(): Promise<FormData>;
  };
  readonly error: Error | undefined;
  get res(): Response;
  set res(response: Response | undefined);
  newResponse(body: null): Response;
}

export type Next = () => Promise<void>;
export type Handler = (context: object, next: Next) => unknown;

export interface Route {
  readonly method: string;
  readonly path: string;
  readonly handler: Handler;
}

/** What a `Context` has beyond `HonoContext`, which a test double may lack. */
export interface FullContext extends HonoContext {
  readonly req: HonoContext['req'] & {
    readonly routeIndex?: number;
    readonly matchedRoutes?: readonly Route[];
  };
  readonly env?: { readonly incoming?: { readonly rawHeaders?: string[] } };
  readonly finalized?: boolean;
  status?(status: number): void;
  header?(name: string, value: string, options: { append: true }): void;
}
