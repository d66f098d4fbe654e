using System.Security.AccessControl;
using System.Security.Principal;

namespace Predastore.Shards.Disk;

/// <summary>
/// Creates files for secrets: with mode 0600, or on Windows with an ACL for the current user alone. The permissions are set at
/// creation, so nobody can open the file before they apply.
/// </summary>
public static class OwnerOnlyFile
{
    /// <summary>Opens a new file for writing. The stream has no buffer that could keep a copy of the secret.</summary>
    /// <exception cref="IOException">The file exists, or cannot be created.</exception>
    public static FileStream Create(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            return new FileStream(path, new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                BufferSize = 0,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            });
        }

        using var identity = WindowsIdentity.GetCurrent();
        var acl = new FileSecurity();
        acl.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        acl.AddAccessRule(new FileSystemAccessRule(identity.User!, FileSystemRights.FullControl, AccessControlType.Allow));
        return new FileInfo(path).Create(
            FileMode.CreateNew, FileSystemRights.FullControl, FileShare.None, bufferSize: 1, FileOptions.None, acl);
    }
}
