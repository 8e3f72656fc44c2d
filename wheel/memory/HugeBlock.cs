using System.Runtime.InteropServices;
using Sched.Platform;

namespace Sched.Wheel;

/// <summary>
/// Allocates 2 MiB memory blocks that the OS can map as one huge page. This matters because startup or a load spike
/// needs hundreds of megabytes within a second, and faulting in 4 KB pages takes longer than filling them. New blocks
/// are uninitialized.
/// </summary>
public static unsafe class HugeBlock
{
    public const int Bytes = 2 * 1024 * 1024;

    public static void* Allocate()
    {
        var block = NativeMemory.AlignedAlloc(Bytes, Bytes);
        HostSystem.Current.AdviseHugePages((nint)block, Bytes);
        return block;
    }

    public static void Free(void* block) => NativeMemory.AlignedFree(block);
}
