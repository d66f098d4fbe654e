using Predastore.Host.Config;
using Predastore.Host.Restores;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Commands;

public sealed class SavedKeyFilesSpecs : FolderSpecs
{
    [Theory]
    [InlineData(32, 2)]
    [InlineData(31, 1)]
    public void Installed_key_should_replace_no_byte_of_the_present_file(int presentBytes, int keys)
    {
        (byte[] present, byte[] saved) = (Write("own", presentBytes), Write("saved", 32));

        SavedKeyFiles.Install(Temp["own"], [Temp["saved"]]);

        byte[] now = File.ReadAllBytes(Temp["own"]);
        Assert.Equal(keys * 32, now.Length);
        Assert.Equal(saved, now[^32..]);
        Assert.Contains(Directory.GetFiles(Temp.Path, "own*"), file => File.ReadAllBytes(file).AsSpan().StartsWith(present));
    }

    [Fact]
    public void Link_and_full_file_should_be_refused()
    {
        Write("saved", 32);
        Write("full", 8 * 32);
        File.CreateSymbolicLink(Temp["link"], Temp["saved"]);

        Assert.All(["link", "full"], name => Assert.Throws<StartupException>(
            () => SavedKeyFiles.RequireInstallable(Temp[name], [Temp["saved"]])));
    }

    private byte[] Write(string name, int length)
    {
        byte[] bytes = Noise.Next(length);
        File.WriteAllBytes(Temp[name], bytes);
        return bytes;
    }
}
