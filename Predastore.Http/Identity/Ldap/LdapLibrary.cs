using System.DirectoryServices.Protocols;
using System.Runtime.InteropServices;

namespace Predastore.Http.Identity.Ldap;

/// <summary>Loads libldap at the first use of LDAP. Its file name differs between distributions.</summary>
internal static class LdapLibrary
{
    private static readonly string[] Names = ["libldap.so.2", "libldap-2.6.so.0", "libldap-2.5.so.0", "libldap_r-2.4.so.2"];
    private static readonly Lock Loading = new();
    private static nint _handle;

    /// <exception cref="IOException">It is not installed. A later call tries again.</exception>
    public static void Load()
    {
        lock (Loading)
        {
            if (_handle != 0 || !OperatingSystem.IsLinux())
                return;
            if (!Array.Exists(Names, name => NativeLibrary.TryLoad(name, out _handle)))
                throw new IOException("libldap is not installed on this node. Install libldap2, libldap-2.5-0 or openldap");
            NativeLibrary.SetDllImportResolver(
                typeof(LdapConnection).Assembly,
                (name, _, _) => name.StartsWith("libldap", StringComparison.Ordinal) ? _handle : 0);

            // The first use initializes the library, which is not thread-safe. This opens no socket.
            new LdapConnection("127.0.0.1").Dispose();
        }
    }
}
