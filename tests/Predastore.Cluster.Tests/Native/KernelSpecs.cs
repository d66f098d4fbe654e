using System.Runtime.Intrinsics.X86;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Native;

/// <summary>The native executable takes its vector kernels from a library that fits the CPU.</summary>
public sealed class KernelSpecs : OneServerSpecs
{
    private readonly Dictionary<string, byte[]> _objects = [];

    [Fact]
    public async Task Kernels_of_every_cpu_level_should_write_the_same_parity_and_etags()
    {
        string v3 = S3dProcess.IsNative && Avx2.IsSupported ? "x86-64-v3" : "";
        string v4 = S3dProcess.IsNative && Avx512F.VL.IsSupported ? "x86-64-v4" : v3;
        _server.Variables["S3D_BUCKETS"] = "open:download";
        foreach ((string hidden, string level) in new[] { ("-AVX2", ""), ("-AVX512F", v3), ("", v4) })
        {
            _server.Variables["GLIBC_TUNABLES"] = $"glibc.cpu.hwcaps={hidden}";
            await _server.StartAsync(_server["d{1...4}"]);
            await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => UploadAsync()));

            string maps = await File.ReadAllTextAsync($"/proc/{_server.Process.Pid}/maps");
            Assert.Equal(level, Regex.Match(maps, @"([^/]*)/libs3d-kernels\.so").Groups[1].Value);
            Assert.Equal(0, await _server.Process.TerminateAsync());
        }

        Directory.Delete(_server["d4"], recursive: true);
        await _server.StartAsync(_server["d{1...4}"]);
        using HttpClient http = OneServer.Http();
        foreach ((string key, byte[] body) in _objects)
            Assert.Equal(ETagOf(body), ETagOf(await http.GetByteArrayAsync(new Uri($"{_server.Url}/open/{key}"))));
    }

    private static string ETagOf(byte[] body)
        => $"\"{Convert.ToHexStringLower(CryptographicOperations.HashData(HashAlgorithmName.MD5, body))}\"";

    private async Task UploadAsync()
    {
        string key = $"{_objects.Count}";
        byte[] body = _objects[key] = new byte[(4 << 20) + _objects.Count];
        new Random(_objects.Count).NextBytes(body);
        using AmazonS3Client s3 = _server.Client();
        PutObjectResponse put = await s3.PutObjectAsync(
            new() { BucketName = "open", Key = key, InputStream = new MemoryStream(body) });
        Assert.Equal(ETagOf(body), put.ETag);
    }
}
