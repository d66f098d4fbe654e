using System.Security.Authentication;

namespace Predastore.Http.Outbound;

/// <summary>The client refuses an address, a certificate or a proxy. The message says why, and what to do.</summary>
public sealed class OutboundRefusedException(string message) : AuthenticationException(message);
