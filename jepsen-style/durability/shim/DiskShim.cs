using System.IO.MemoryMappedFiles;
using System.Text;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability.Shim;

/// <summary>
/// Controls the preloaded library that makes system calls on one node's data directory fail. The library takes effect
/// when the node next starts.
/// </summary>
internal sealed class DiskShim : IDisposable
{
    // The byte offsets of the fields in the control block that is shared with the library. They must match disk.c.
    private const int FaultAt = 0;
    private const int SparedAt = 4;
    private const int TimesAt = 8;
    private const int StruckAt = 12;
    private const int PlaceAt = 16;
    private const int PlaceBytes = 128;
    private const int HitAt = PlaceAt + PlaceBytes;
    private const int HitBytes = 256;
    private const int Bytes = HitAt + HitBytes;

    private readonly MemoryMappedFile _file;
    private readonly MemoryMappedViewAccessor _control;

    public DiskShim(string library, ProductionNode node)
    {
        var path = node.Directory + ".control";
        _file = MemoryMappedFile.CreateFromFile(path, FileMode.Create, null, Bytes);
        _control = _file.CreateViewAccessor(0, Bytes);
        ShimLibrary.Preload(library, node, "SHIM_CONTROL", path);
    }

    public bool HasStruck => _control.ReadInt32(StruckAt) > 0;

    /// <summary>The first call that failed, and its file.</summary>
    public string Hit
    {
        get
        {
            var text = new byte[HitBytes];
            _control.ReadArray(HitAt, text, 0, HitBytes);
            return Encoding.UTF8.GetString(text).TrimEnd('\0');
        }
    }

    /// <summary>
    /// Makes system calls fail on files whose path contains <c>place</c>. The first <c>spared</c> matching calls still
    /// succeed.
    /// </summary>
    public void Arm(DiskFault fault, string place, int spared, int times)
    {
        Disarm();
        var text = new byte[PlaceBytes + HitBytes];
        Encoding.UTF8.GetBytes(place, text);
        _control.WriteArray(PlaceAt, text, 0, text.Length);
        _control.Write(SparedAt, spared);
        _control.Write(TimesAt, times);
        _control.Write(StruckAt, 0);

        // Write the fault kind last, because the library starts failing calls as soon as it sees it.
        Thread.MemoryBarrier();
        _control.Write(FaultAt, (int)fault);
    }

    /// <summary>Clears the fault.</summary>
    public void Disarm() => _control.Write(FaultAt, (int)DiskFault.None);

    public void Dispose()
    {
        _control.Dispose();
        _file.Dispose();
    }
}
