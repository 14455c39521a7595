/**
 * So much may be on its way to the reader of a stream. With HTTP/2's own 64 KiB, whoever sends waits
 * for the reader's turn after each chunk.
 */
export const WIDE_WINDOW = { "grpc-node.flow_control_window": 1024 * 1024 };

/**
 * Of every gRPC channel to a node. Proxies that the environment names are for the web: nodes are
 * reached directly. And what is worth a retry is decided by who calls.
 */
export const DIRECT_CHANNEL = {
  ...WIDE_WINDOW,
  "grpc.enable_http_proxy": 0,
  "grpc.enable_retries": 0,
  "grpc.enable_channelz": 0,
  "grpc.service_config_disable_resolution": 1,
};
