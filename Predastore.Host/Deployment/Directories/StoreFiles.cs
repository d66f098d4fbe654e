using Predastore.Host.Files;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Directories;

/// <summary>
/// Reads and writes <c>store</c>, <c>master.key</c> and <c>root.key</c>. They have no checksum, because operators and older
/// programs handle them. So each has a spare beside it: <c>NAME.spare</c>, a <see cref="ChecksummedFile"/>.
/// </summary>
internal static class StoreFiles
{
    /// <summary>Set when an error is ignored on this thread, so that <see cref="FileUpkeep"/> tries again.</summary>
    [field: ThreadStatic]
    public static bool HasFailed { get; set; }

    public static string SpareOf(string file) => file + ".spare";

    /// <summary>The content of the spare of a file; null if it is missing or damaged.</summary>
    public static byte[]? ReadSpare(string file) => ChecksummedFile.TryDecode(Read(SpareOf(file)));

    /// <summary>Deletes the spare if the content is empty.</summary>
    public static void WriteSpare(string file, byte[] content, bool isSecret)
    {
        if (content.Length > 0)
            Write(SpareOf(file), ChecksummedFile.Encode(content), isSecret);
        else
            KeyFiles.Delete(SpareOf(file));
    }

    /// <summary>Empty if the file is missing, or the disk cannot return it.</summary>
    public static byte[] Read(string file)
    {
        try
        {
            return KeyFiles.Read(file) ?? [];
        }
        catch (IOException)
        {
            HasFailed = true;
            return [];
        }
    }

    /// <summary>Replaces a file, unless it has the content already.</summary>
    public static void Write(string file, byte[] content, bool isSecret = false)
    {
        if (IsLink(file) || Read(file).AsSpan().SequenceEqual(content))
            return;
        if (isSecret)
            KeyFiles.Replace(file, content);
        else
            PrivateFile.Replace(file, content);
    }

    /// <summary>A link leads to a place that the operator has chosen, and a key must stay there.</summary>
    public static bool IsLink(string file) => new FileInfo(file).LinkTarget is not null;

    /// <summary>Runs a step that a failing disk must not turn into an error, because the node reports that disk.</summary>
    public static void Try(Action step)
    {
        try
        {
            step();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The other directories have the files too, and the start reports a key that is missing.
            HasFailed = true;
        }
    }
}
