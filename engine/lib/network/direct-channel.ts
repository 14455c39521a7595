/**
 * A client's first HTTP/2 window. With the default of 64 KiB, the sender would wait for the reader
 * after each chunk.
 */
export const WINDOW_BYTES = 1024 * 1024;
export const WIDE_WINDOW = { "grpc-node.flow_control_window": WINDOW_BYTES };

/**
 * Options for every gRPC channel to a node. Proxies in the environment are ignored, because nodes
 * are reached directly, and retries are left to the caller.
 */
export const DIRECT_CHANNEL = {
  ...WIDE_WINDOW,
  "grpc.enable_http_proxy": 0,
  "grpc.enable_retries": 0,
  "grpc.enable_channelz": 0,
  "grpc.service_config_disable_resolution": 1,
};
