using Predastore.Testing;

namespace Predastore.Host.Tests;

/// <summary>The files in <c>golden</c>. With <c>GOLDEN_LOGS=DIRECTORY</c>, a test also writes its fresh bytes.</summary>
internal static class GoldenFile
{
    public static byte[] Read(string name, Func<byte[]> fresh)
    {
        if (Environment.GetEnvironmentVariable("GOLDEN_LOGS") is { } folder)
            File.WriteAllBytes(Path.Combine(folder, name), fresh());
        return File.ReadAllBytes(Path.Combine(Checkout.Root, "tests", "Predastore.Host.Tests", "golden", name));
    }
}
