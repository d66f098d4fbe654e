using System.Security.Cryptography.X509Certificates;

namespace Predastore.Http.Identity.Vault;

/// <summary>A Vault or OpenBao server whose transit engine has keys for SSE-KMS.</summary>
/// <param name="Address">Base URL. Secrets go over this connection.</param>
/// <param name="Mount">Path of the transit engine.</param>
/// <param name="TokenFile">File with the token. It is read for each call, because an agent may renew it.</param>
/// <param name="Authorities">Who may sign the server's certificate; null for the operating system's trust store.</param>
/// <param name="Namespace">Null for none.</param>
public sealed record VaultSettings(Uri Address, string Mount, string TokenFile, X509Certificate2Collection? Authorities, string? Namespace);
