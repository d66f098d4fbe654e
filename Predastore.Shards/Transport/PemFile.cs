using System.Text;
using Microsoft.Win32.SafeHandles;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Shards.Transport;

/// <summary>PEM files on the operator's disk. They are not part of the store's data and do not go through the disk seam.</summary>
public static class PemFile
{
    private const UnixFileMode PrivateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode PublicMode = PrivateMode | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>Writes a private key with mode 0600, replacing the file atomically.</summary>
    public static void WriteKey(string path, string pem) => Write(path, pem, PrivateMode);

    /// <summary>Writes a certificate with mode 0644, replacing the file atomically.</summary>
    public static void WriteCertificate(string path, string pem) => Write(path, pem, PublicMode);

    /// <summary>Refuses a key that somebody else on this machine could have read.</summary>
    /// <exception cref="InvalidDataException">Group or others have a right on the file.</exception>
    /// <exception cref="IOException">The file is missing.</exception>
    public static void RequirePrivate(string path)
    {
        if (!File.Exists(path)) throw new FileNotFoundException($"key file {path} does not exist", path);
        using SafeFileHandle file = File.OpenHandle(path);
        if (!KeyFileRights.IsPrivate(file, out _) && !UnixModes.AreIgnoredFor(path))
            throw new InvalidDataException($"key file {path} can be read by group or others; run: chmod 600 {path}");
    }

    private static void Write(string path, string pem, UnixFileMode mode)
    {
        string temporary = path + ".tmp";
        File.Delete(temporary);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = mode;
        using (FileStream file = mode == PrivateMode ? OwnerOnlyFile.Create(temporary) : new FileStream(temporary, options))
        {
            // With a line end behind the last line, so that 'cat' makes a bundle of several files.
            file.Write(Encoding.ASCII.GetBytes(pem.TrimEnd('\r', '\n') + "\n"));
            file.Flush(flushToDisk: true);
        }
        File.Move(temporary, path, overwrite: true);
    }
}
