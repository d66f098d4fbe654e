using System.Globalization;
using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Files;
using Predastore.Http.Auth;

namespace Predastore.Host.Deployment.Directories;

/// <summary>
/// What the first start of <c>s3d server</c> has decided. The file <c>store</c> keeps it as one line:
/// <c>predastore-store 1 DISKS DATA PARITY REGION</c>. It names no host, path or user, so the store can move.
/// </summary>
internal sealed record StoreNote(int Disks, int Data, int Parity, string Region)
{
    public const string FileName = "store";

    /// <summary>The account of the root key.</summary>
    public const string Account = "123456789012";

    public const string DefaultRegion = "us-east-1";

    private const string Magic = "predastore-store", Format = "1";

    /// <summary>For a new store.</summary>
    public static StoreNote For(int disks, string? region)
    {
        ClusterLayout layout = ClusterLayout.For(hosts: 1, disks);
        return new StoreNote(disks, layout.Data, layout.Parity, region ?? DefaultRegion);
    }

    /// <exception cref="StartupException">The text is not that of a note.</exception>
    public static StoreNote Parse(string text, string path) => TryParse(text) ?? throw new StartupException(
        text.Split(' ') is [Magic, not Format and var format, ..] && Number(format) > 0
            ? $"a newer version of s3d has written {path}; install that version"
            : $"{path} is damaged, and no directory has an intact copy; write the line "
                + $"'{Magic} {Format} DISKS DATA PARITY REGION' into it, "
                + $"such as '{Magic} {Format} 1 1 0 us-east-1' for one directory");

    /// <summary>The note in the bytes of a file; null if they are damaged, or of a newer format.</summary>
    public static StoreNote? TryDecode(byte[] file) => TryParse(Encoding.UTF8.GetString(file).TrimStart('\uFEFF'));

    private static StoreNote? TryParse(string text) => text.Trim().Split(' ') switch
    {
        [Magic, Format, var disks, var data, var parity, var region] when (Number(disks), Number(data), Number(parity))
            is ( > 0 and var count, > 0 and var k, >= 0 and var m) && k + m <= count => new StoreNote(count, k, m, region),
        _ => null,
    };

    public byte[] Encode()
        => Encoding.UTF8.GetBytes(FormattableString.Invariant($"{Magic} {Format} {Disks} {Data} {Parity} {Region}\n"));

    public void Write(string path) => PrivateFile.WriteNew(path, Encode());

    /// <summary>The entry of the root key.</summary>
    public static AuthEntry AuthOf(RootKey root)
        => new(root.Id, root.Secret, Account, "root", null, CanonicalIds.Of(Account), IsAdmin: true, 1);

    private static int Number(string text)
        => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number <= ServerWords.FoldersMax
            ? number
            : -1;
}
